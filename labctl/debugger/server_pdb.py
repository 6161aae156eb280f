"""Python's debugger, limited to the calls that simulated servers make themselves."""

import bdb
import dis
import inspect
import linecache
import pdb
import sys
from collections.abc import Sequence
from contextlib import suppress
from types import FrameType
from typing import Any

from labctl.console.console import Console
from labctl.debugger.describe import describe_arguments, describe_stop, shorten
from labctl.debugger.locations import Location
from labctl.errors import INTERRUPTED
from labctl.i18n.text import Text
from labctl.system import clock
from labctl.system.server_source import short_path
from node.zxid import show_value
from simulator.lab.calls import ServerCall, is_server_code, server_call


class ServerPdb(pdb.Pdb):
    """Stops in servers only, and says at each stop what has happened so far."""

    def __init__(self, console: Console) -> None:
        super().__init__(nosigint=True)  # Ctrl-C interrupts the command, as usual
        self.console = console
        self.has_stopped = False
        self._locations: dict[bdb.Breakpoint, Location] = {}
        self._entered: dict[Location, FrameType] = {}  # the last call of a function
        self._described: FrameType | None = None  # the outermost frame of the last stop
        self._outer_trace = sys.gettrace()
        self.reset()
        self.botframe = sys._getframe()  # noqa: SLF001  (any frame outside the servers)

    def start(self, locations: Sequence[Location]) -> None:
        """Set these breakpoints, and run until one is reached."""
        for location in locations:
            self.set_break(location.path, location.line)
            added = self.get_breaks(location.path, location.line)[-1]
            self._locations[added] = location
        self.set_continue()
        sys.settrace(self.trace_dispatch)

    def stop_after(self, frame: FrameType) -> None:
        """Stop at the line after a `breakpoint()`, if a server has called it."""
        if not self.quitting and server_call(frame):
            self._described = None
            frame.f_trace = self.trace_dispatch
            self.set_step()
            sys.settrace(self.trace_dispatch)

    def close(self) -> None:
        """Stop tracing, and delete the breakpoints, which bdb keeps globally."""
        sys.settrace(self._outer_trace)
        bdb.Breakpoint.clearBreakpoints()

    # --- where to stop ------------------------------------------------------------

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
            caller and caller is self.stopframe and not is_server_code(caller)
        )
        if leaves_task or leaves_server:
            self.set_step()
        return trace

    def stop_here(self, frame: FrameType) -> bool:
        """Return whether a step ends here; it passes through the simulator's frames."""
        return is_server_code(frame) and super().stop_here(frame)

    def break_here(self, frame: FrameType) -> bool:
        """Return whether a breakpoint applies to this line on this server."""
        points = self.get_breaks(frame.f_code.co_filename, frame.f_lineno)
        applicable = [point for point in points if self._applies(point, frame)]
        if applicable and super().break_here(frame):
            self._described = None
            return True
        return False

    def _applies(self, point: bdb.Breakpoint, frame: FrameType) -> bool:
        location = self._locations.get(point)
        if location is None:  # it was set at the prompt
            return point.enabled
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
        super().interaction(frame, traceback)
        if self.quitting:
            sys.exit(INTERRUPTED)  # an asyncio task would swallow BdbQuit

    def _narrate_so_far(self) -> None:
        virtual_clock = clock.current_virtual()
        assert virtual_clock is not None
        for server in virtual_clock.machine.servers.values():
            server.save()
        self.console.narrate_pending()
        self.console.flush_rows()

    def _describe(self, call: ServerCall) -> None:
        self._described = call.frames[0]
        for line in (*describe_stop(call), *describe_arguments(call.frames[-1])):
            self.console.print(line)
        if not self.has_stopped:
            self.console.print(Text("break.keys"))

    def get_stack(
        self, f: FrameType | None, t: Any
    ) -> tuple[list[tuple[FrameType, int]], int]:
        """Return the server's frames, and the index of the current one."""
        stack, index = super().get_stack(f, t)
        own_stack = [entry for entry in stack if is_server_code(entry[0])]
        return own_stack, own_stack.index(stack[index])

    def format_stack_entry(
        self, frame_lineno: tuple[FrameType, int], lprefix: str = ": "
    ) -> str:
        """Format a frame as pdb does, with a short path and a returned zxid in hex."""
        frame, line = frame_lineno
        code = frame.f_code
        text = f"{short_path(code.co_filename)}({line}){code.co_name}()"
        if frame is self.frame_returning:
            returned = show_value(code.co_name, frame.f_locals.get("__return__"))
            text += f"->{shorten(returned)}"
        return text + lprefix + linecache.getline(code.co_filename, line or 0).strip()

    def do_p(self, arg: str) -> None:
        """Print the value of an expression, with zxids in hex: `p EXPRESSION`."""
        with suppress(Exception):  # `_getval` has printed it
            self.message(show_value(arg, self._getval(arg)))

    def do_run(self, arg: str) -> None:
        """To start again, quit and repeat the command."""
        self.console.print(Text("break.restart"))

    do_restart = do_run


def _is_finished_coroutine(frame: FrameType) -> bool:
    """Tell a coroutine's end from an `await`; tracing reports both as a return."""
    code = frame.f_code
    instruction = dis.opname[code.co_code[frame.f_lasti]]
    is_coroutine = bool(code.co_flags & inspect.CO_COROUTINE)
    return is_coroutine and instruction.startswith("RETURN")
