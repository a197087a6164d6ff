"""Fault tests in the manner of Jepsen: clients write to real servers while a procedure runs and something breaks.

A test defines scenarios, which are functions of a Trial, and passes them to main(). A seed decides the scenario, the fault, its
position among the events of the run, and the operator's choices. It cannot decide the timing of the servers, so a failure may
need several attempts to show again.
"""
from . import faults
from .campaign import main
from .faults import Fault
from .ledger import Ledger, Write, Writer
from .trial import Outcome, Trial, Violation

__all__ = ["Fault", "Ledger", "Outcome", "Trial", "Violation", "Write", "Writer", "faults", "main"]
