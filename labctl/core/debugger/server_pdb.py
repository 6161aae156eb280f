"""Python's debugger, limited to the calls that simulated servers make themselves."""

import bdb
import dis
import inspect
import linecache
import pdb
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from types import FrameType
from typing import Any

from labctl.base.console.console import Console
from labctl.base.errors import INTERRUPTED, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.usercode.source import Source
from labctl.core.debugger.bookkeeping import bookkeeping_in
from labctl.core.debugger.describe import print_stop, show
from labctl.core.debugger.locations import Location, display_path, locate_all
from node.usercode.runner import DebuggerQuit
from simulator.lab.calls import ServerCall, is_server_code, is_student_code, server_call


class ServerPdb(pdb.Pdb):
    """Stops in servers only, and says at each stop what has happened so far."""

    def __init__(self, console: Console, student_files: Sequence[Source]) -> None:
        super().__init__(nosigint=True)  # Ctrl-C interrupts the command, as usual
        self.console = console
        self.has_stopped = False
        self._student_files = student_files
        self._is_in_student_code = False  # at the last stop
        self._locations: dict[bdb.Breakpoint, Location] = {}
        self._entered: dict[Location, FrameType] = {}  # the last call of a function
        self._described: FrameType | None = None  # the outermost frame of the last stop
        self._bookkeeping: set[str] = set()  # that the last stop was in
        self._outer_trace = sys.gettrace()
        self.reset()
        self.botframe = sys._getframe()  # noqa: SLF001  (any frame outside the servers)

    def start(self, locations: Sequence[Location]) -> None:
        """Set these breakpoints, and run until one is reached."""
        for location in locations:
            self._add(location)
        self.set_continue()
        sys.settrace(self.trace_dispatch)

    def _add(
        self, location: Location, condition: str = "", *, temporary: bool = False
    ) -> bdb.Breakpoint:
        self.set_break(location.path, location.line, temporary, condition or None)
        added = self.get_breaks(location.path, location.line)[-1]
        self._locations[added] = location
        return added

    def stop_after(self, frame: FrameType) -> None:
        """Stop at the line after a `breakpoint()`, if a server has called it."""
        if not self.quitting and server_call(frame):
            self._described = None
            self._step_from(frame)
            frame.f_trace = self.trace_dispatch
            self.set_step()
            sys.settrace(self.trace_dispatch)

    def close(self) -> None:
        """Stop tracing, and delete the breakpoints, which bdb keeps globally."""
        sys.settrace(self._outer_trace)
        bdb.Breakpoint.clearBreakpoints()

    # --- where to stop ------------------------------------------------------------

    def _step_from(self, frame: FrameType) -> None:
        self._bookkeeping = bookkeeping_in(frame)
        self._is_in_student_code = is_student_code(frame)

    def _is_shown(self, frame: FrameType) -> bool:
        """Return whether steps reach a frame; from a student's file, only its own."""
        if self._is_in_student_code:
            return is_student_code(frame)
        return is_server_code(frame)

    def dispatch_call(self, frame: FrameType, arg: None) -> Any:
        """Trace a new frame only if it belongs to a server."""
        if not is_server_code(frame):
            return None
        may_stop = self.stop_here(frame) or self.break_anywhere(frame)
        if may_stop and server_call(frame):
            return super().dispatch_call(frame, arg)
        return None

    def dispatch_return(self, frame: FrameType, arg: Any) -> Any:
        """Keep stepping when a task or callback ends; bdb waits for its caller."""
        if frame is self.stopframe and _is_finished_coroutine(frame):
            self.set_step()
        trace = super().dispatch_return(frame, arg)  # it may prompt for the next step
        caller = frame.f_back
        leaves_task = frame is self.stopframe and _is_finished_coroutine(frame)
        leaves_server = (
            caller and caller is self.stopframe and not self._is_shown(caller)
        )
        if leaves_task or leaves_server:
            self.set_step()
        return trace

    def stop_here(self, frame: FrameType) -> bool:
        """Return whether a step ends here; it passes the simulator and bookkeeping."""
        if not self._is_shown(frame) or not super().stop_here(frame):
            return False
        return frame is self.stopframe or bookkeeping_in(frame) <= self._bookkeeping

    def break_here(self, frame: FrameType) -> bool:
        """Return whether a breakpoint applies to this line on this server."""
        points = self.get_breaks(frame.f_code.co_filename, frame.f_lineno)
        applicable = [point for point in points if self._applies(point, frame)]
        if applicable and super().break_here(frame):
            self._described = None
            return True
        return False

    def _applies(self, point: bdb.Breakpoint, frame: FrameType) -> bool:
        location = self._locations[point]
        call = server_call(frame)
        if not point.enabled or call is None or location.sid not in (None, call.sid):
            return False
        if not location.function:
            return True
        # A function's first line runs again if it has a loop or a comprehension.
        is_repeated = self._entered.get(location) is frame
        if is_repeated or frame.f_code.co_qualname != location.function:
            return False
        self._entered[location] = frame
        return True

    # --- at a stop ----------------------------------------------------------------

    def interaction(self, frame: FrameType | None, traceback: Any) -> None:
        """Describe the stop, and prompt; quitting ends the whole command."""
        call = server_call(frame) if frame else None
        if call is None:
            return
        for caller in call.frames:  # so that a step can return into them
            caller.f_trace = self.trace_dispatch
        self._narrate_so_far()
        if call.frames[0] is not self._described:
            self._describe(call)
        self.has_stopped = True
        self._step_from(call.frames[-1])
        with _printing_to_terminal(call.frames[-1]):
            super().interaction(frame, traceback)
        if self.quitting:
            raise DebuggerQuit(INTERRUPTED)  # an asyncio task would swallow BdbQuit

    def _narrate_so_far(self) -> None:
        virtual_clock = clock.current_virtual()
        assert virtual_clock is not None
        for server in virtual_clock.machine.servers.values():
            server.save()
        self.console.narrate_pending()
        self.console.flush_rows()

    def _describe(self, call: ServerCall) -> None:
        self._described = call.frames[0]
        print_stop(self.console, call)
        if not self.has_stopped:
            self.console.field("keys", Text("break.keys"))

    def get_stack(
        self, f: FrameType | None, t: Any
    ) -> tuple[list[tuple[FrameType, int]], int]:
        """Return the server's frames, and the index of the current one."""
        stack, index = super().get_stack(f, t)
        own_stack = [entry for entry in stack if self._is_shown(entry[0])]
        return own_stack, own_stack.index(stack[index])

    def format_stack_entry(
        self, frame_lineno: tuple[FrameType, int], lprefix: str = ": "
    ) -> str:
        """Format a frame as pdb does, with a short path and a legible return value."""
        frame, line = frame_lineno
        code = frame.f_code
        text = f"{display_path(code.co_filename)}({line}){code.co_name}()"
        if frame is self.frame_returning:
            text += "->" + show(code.co_name, frame.f_locals.get("__return__"))
        return text + lprefix + linecache.getline(code.co_filename, line or 0).strip()

    def do_p(self, arg: str) -> None:
        """Print the value of an expression, with zxids in hex: `p EXPRESSION`."""
        with suppress(Exception):  # `_getval` has printed it
            self.message(show(arg, self._getval(arg), in_full=True))

    def displayhook(self, obj: object) -> None:
        """Print the value of an expression that was typed without `p`."""
        if obj is not None:
            self.message(show(self.lastcmd, obj, in_full=True))

    def do_break(self, arg: str, temporary: int = 0) -> None:
        """Set a breakpoint: `b PLACE[, CONDITION]`; `b` alone lists them.

        PLACE is as for --break, or `self.METHOD`, or a line of the current file.
        """
        place, _, condition = (part.strip() for part in arg.partition(","))
        if not place:
            super().do_break("")
            return
        try:
            compile(condition or "True", "<condition>", "eval")
            locations = locate_all(self._qualify(place), self._student_files)
        except SyntaxError as error:
            self.error(f"SyntaxError: {error.msg}: {condition}")
        except LabError as error:
            self.console.fail(error)
        else:
            for location in locations:
                point = self._add(location, condition, temporary=bool(temporary))
                path = display_path(location.path)
                self.message(f"Breakpoint {point.number} at {path}:{location.line}")

    do_b = do_break

    def _qualify(self, place: str) -> str:
        """Complete a place that is relative to the current frame."""
        assert self.curframe is not None
        if place[0].isdigit():
            return f"{self.curframe.f_code.co_filename}:{place}"
        if place.startswith("self."):
            class_name, _, _ = self.curframe.f_code.co_qualname.partition(".")
            return class_name + place.removeprefix("self")
        return place

    def do_run(self, arg: str) -> None:
        """To start again, quit and repeat the command."""
        self.console.print(Text("break.restart"))

    do_restart = do_run


@contextmanager
def _printing_to_terminal(frame: FrameType) -> Iterator[None]:
    """Give the prompt the real `print`; in a student's file, it records an event."""
    own_print = frame.f_builtins["print"]
    frame.f_builtins["print"] = print
    try:
        yield
    finally:
        frame.f_builtins["print"] = own_print


def _is_finished_coroutine(frame: FrameType) -> bool:
    """Tell a coroutine's end from an `await`; tracing reports both as a return."""
    code = frame.f_code
    instruction = dis.opname[code.co_code[frame.f_lasti]]
    is_coroutine = bool(code.co_flags & inspect.CO_COROUTINE)
    return is_coroutine and instruction.startswith("RETURN")
