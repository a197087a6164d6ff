"""MkDocs hooks that turn docs/ into a site that works from file://, without a change to any page.

The pages are written for GitHub and for `opshost help`. MkDocs' own parser has other rules for lists, tables and
anchors, so a CommonMark parser renders them. A file outside docs/ that a page links to becomes a page below source/.
"""
import html
import json
import logging
import os
import re
import tempfile
from pathlib import Path
from urllib.parse import unquote, urlsplit

import pygments
from markdown_it import MarkdownIt
from mkdocs.structure.files import File
from mkdocs.structure.toc import get_toc
from pygments.formatters import HtmlFormatter
from pygments.lexers import get_lexer_by_name
from pygments.util import ClassNotFound

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
FIRST_FOLDERS = ["start", "guides", "libraries", "reference", "internals"]
FOLDER_TITLES = {"help": "Help topics"}
PICTURES = {".png", ".svg"}
CHINESE_CHARACTER = re.compile("[\u4e00-\u9fff]")

log = logging.getLogger("mkdocs.hooks")  # a warning fails the strict build
# Without HTML, a word such as <host> is text.
parser = MarkdownIt("commonmark", {"html": False}).enable("table")
site_files = {}  # the path in the repository: its File
origins = {}  # a File's path in the site's source: the path in the repository
page_tokens = {}  # the path in the repository: the parsed page
staging = tempfile.TemporaryDirectory()


def folder_line(entry):
    """Links only to manual pages and examples. More would bring the whole source and its recordings into the site."""
    name = entry.name + "/" * entry.is_dir()
    is_linked = {DOCS, ROOT / "examples"} & set(entry.parents) and entry.suffix != ".rec"
    return f"- [`{name}`]({name})\n" if is_linked else f"- `{name}`\n"


def markdown_of(path):
    """The page for a Markdown file, a source file or a folder."""
    name = path.relative_to(ROOT)
    if path.is_dir():
        return f"# `{name}/`\n\n" + "".join(map(folder_line, sorted(path.iterdir())))
    text = path.read_text("utf-8")
    if path.suffix == ".md":
        return re.sub(r"\A<!--.*?-->", "", text, flags=re.S)
    return f"# `{name}`\n\n~~~~~~{path.suffix[1:]}\n{text}\n~~~~~~\n"


def plain(inline):
    return "".join(child.content for child in inline.children)


def title_of(path):
    tokens = page_tokens[path]
    return plain(tokens[1]) if tokens and tokens[0].tag == "h1" else path.stem


def local_links(path):
    """Yields the token, the attribute, the target and the anchor of each link or picture that names a file."""
    for token in (child for block in page_tokens[path] for child in block.children or []):
        attribute = {"link_open": "href", "image": "src"}.get(token.type)
        url = attribute and urlsplit(token.attrs[attribute])
        if url and url.path and not url.scheme:
            folder = path if path.is_dir() else path.parent
            yield token, attribute, (folder / unquote(url.path)).resolve(), url.fragment


def outside_file(path, config):
    name = Path("source", path.relative_to(ROOT))
    if path.is_dir():
        name /= "folder.md"
    elif path.suffix not in {".md", *PICTURES}:
        name = name.with_name(name.name + ".md")
    copy = Path(staging.name, name)
    copy.parent.mkdir(parents=True, exist_ok=True)
    copy.write_bytes(path.read_bytes() if path.suffix in PICTURES else markdown_of(path).encode())
    return File(str(name), staging.name, config["site_dir"], config["use_directory_urls"])


def entries_of(pages):
    return [{"Overview" if page == ROOT / "README.md" else title_of(page): site_files[page].src_uri} for page in pages]


def navigation(folder, rank):
    """The pages of a folder in the order of `rank`, then its folders. The pages that its index.md lists are a group."""
    pages = sorted(folder.glob("*.md"), key=lambda page: (rank.get(page, len(rank)), title_of(page).lower()))
    index, sections = folder / "index.md", []
    if index in pages:
        listed = dict.fromkeys(link[2] for link in local_links(index) if link[2] in pages and link[2] not in rank)
        pages = [page for page in pages if page != index and page not in listed]
        sections.append({"Lua modules": [{"All modules": site_files[index].src_uri}, *entries_of(listed)]})
    for inner in sorted(filter(Path.is_dir, folder.iterdir())):
        if entries := navigation(inner, {}):
            sections.append({FOLDER_TITLES.get(inner.name, inner.name.capitalize()): entries})
    return entries_of(pages) + sections


def whole_navigation():
    """A tab for each folder of docs/. Its pages have the order of their last links in docs/README.md."""
    home = DOCS / "README.md"
    rank = {page: number for number, (_, _, page, _) in enumerate(local_links(home))}
    folders = dict.fromkeys([*(DOCS / name for name in FIRST_FOLDERS), *sorted(filter(Path.is_dir, DOCS.iterdir()))])
    tabs = [{folder.name.capitalize(): entries} for folder in folders if (entries := navigation(folder, rank))]
    beside = [page for page in page_tokens if page.parent in (ROOT, DOCS) and page.suffix == ".md" and page != home]
    return [{"Manual": entries_of([home, *sorted(beside)])}, *tabs]


def on_files(files, config):
    for known in (site_files, origins, page_tokens):
        known.clear()
    site_files.update({Path(file.abs_src_path): file for file in files if DOCS in Path(file.abs_src_path).parents})
    pending = [path for path in site_files if path.suffix == ".md"]
    while pending:
        path = pending.pop()
        origins[site_files[path].src_uri] = path
        page_tokens[path] = parser.parse(markdown_of(path))
        for _, _, target, _ in local_links(path):
            if target not in site_files and target.exists() and ROOT in target.parents:
                site_files[target] = outside_file(target, config)
                files.append(site_files[target])
                if target.suffix not in PICTURES:
                    pending.append(target)
    config["nav"] = whole_navigation()
    return files


def on_page_markdown(markdown, page, **_):
    """Leaves MkDocs' parser only the title."""
    return "# " + title_of(origins[page.file.src_uri])


def add_anchors(tokens):
    """Gives the headings GitHub's anchors, and returns the table of contents."""
    top = {"level": 0, "children": []}
    parents, counts = [top], {}
    for token, inline in zip(tokens, tokens[1:]):
        if token.type != "heading_open":
            continue
        anchor = re.sub(r"[^\w -]", "", plain(inline).lower()).replace(" ", "-")
        count = counts[anchor] = counts.get(anchor, -1) + 1
        token.attrs["id"] = f"{anchor}-{count}" if count else anchor
        entry = dict(level=int(token.tag[1]), id=token.attrs["id"], name=html.escape(plain(inline)), children=[])
        while parents[-1]["level"] >= entry["level"]:
            parents.pop()
        parents[-1]["children"].append(entry)
        parents.append(entry)
    return get_toc(top["children"])


def render_code(_renderer, tokens, index, *_):
    try:
        lexer = get_lexer_by_name(tokens[index].info.strip())
    except ClassNotFound:
        lexer = get_lexer_by_name("text")
    code = pygments.highlight(tokens[index].content, lexer, HtmlFormatter(nowrap=True))
    return f'<div class="highlight"><pre><code>{code}</code></pre></div>\n'


def render_text(_renderer, tokens, index, *_):
    """<br> is the only way to break a line in a table."""
    return html.escape(tokens[index].content).replace("&lt;br&gt;", "<br>")


parser.add_render_rule("fence", render_code)
parser.add_render_rule("text", render_text)


def check_tables(path):
    """The parser, like GitHub's, silently drops the cells beyond those of the first row."""
    lines = markdown_of(path).split("\n")
    for table in (token for token in page_tokens[path] if token.type == "table_open"):
        bars = [len(re.findall(r"(?<!\\)\|", line)) for line in lines[slice(*table.map)]]
        for number, count in enumerate(bars, table.map[0] + 1):
            if count > bars[0]:
                log.warning("%s:%d: this row has too many cells; write \\| for a | in a cell, also in code",
                            path.relative_to(ROOT), number)


def on_page_content(_html, page, **_):
    path = origins[page.file.src_uri]
    check_tables(path)
    for token, attribute, target, anchor in local_links(path):
        if target not in site_files:
            log.warning("%s links to %s, which does not exist", path.relative_to(ROOT), os.path.relpath(target, ROOT))
            continue
        token.attrs[attribute] = site_files[target].url_relative_to(page.file) + (anchor and "#" + anchor)
    page.toc = add_anchors(page_tokens[path])
    return parser.renderer.render(page_tokens[path], parser.options, {})


def searchable(entries):
    for entry in entries:
        # Of the pages from outside docs/, only those such as the changelog belong to the manual.
        if re.match("source/[^#]*/", entry["location"]):
            continue
        # Chinese has no spaces. With invisible ones, each character is a search term.
        yield entry | {key: CHINESE_CHARACTER.sub("\u200b\\g<0>\u200b", entry[key]) for key in ("title", "text")}


def on_post_build(config):
    """A page from file:// can load scripts, but no JSON and no worker. theme/assets/search.js uses these two."""
    site = Path(config["site_dir"])
    index = json.loads((site / "search/search_index.json").read_text("utf-8"))
    index["config"]["pipeline"] = ["trimmer", "stopWordFilter"]  # the default in version 8 of the theme, but not in 9
    index["docs"] = list(searchable(index["docs"]))
    (site / "search/search_index.json").write_text(json.dumps(index))
    (site / "search/search_index.js").write_text(f"var __index = {json.dumps(index)};\n")
    worker = next(site.glob("assets/javascripts/workers/search*.js")).read_text("utf-8")
    (site / "search/worker_source.js").write_text(f"var searchWorkerSource = {json.dumps(worker)};\n")
