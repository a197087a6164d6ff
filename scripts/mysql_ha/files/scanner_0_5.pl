# Exported copies of the scanner's module read this file, and then run scanner.pl. They fail if it is missing.
