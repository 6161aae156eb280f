"""Chooses the steps of a run that are worth showing."""

from collections.abc import Sequence

from labctl.classroom.assignments.recipes.actions import (
    CONNECTION_LOSS,
    ERROR,
    FINISH,
    LOST,
    RAISE,
    RETURN,
    STATE_NAMES,
    SUSPENDED,
    TIMEOUT,
    Input,
    Reply,
)
from labctl.classroom.assignments.recipes.world import (
    DISCONNECT,
    LOCAL,
    LOSE_REPLY,
    RunStep,
)
from node.wire.client import Err

# Further moves of a step in a story: a request that never reached the server.
LOSE_REQUEST = "lose-request"  # with the disconnect that caused it
FAIL_REQUEST = "fail-request"  # after an expiry, which is a step of its own


def story_of(steps: Sequence[RunStep]) -> list[RunStep]:
    """Return the steps to show, with each failed request as a step of its own."""
    story: list[RunStep] = []
    for index, step in enumerate(steps):
        if step.move != LOCAL:
            if _is_shown(step):
                story.append(step)
        elif step.input.failed:
            if steps[index - 1].move != LOSE_REPLY:
                _add_failed_requests(story, step)
        elif _is_local_step_shown(step, story):
            story.append(step)
    return story


def _is_shown(step: RunStep) -> bool:
    """Return whether to list a step: not if it repeats the summary or has no effect."""
    if step.action.kind in (RETURN, FINISH):
        return step.action.value is not None
    return step.action.kind not in (RAISE, ERROR)


def _is_local_step_shown(step: RunStep, story: Sequence[RunStep]) -> bool:
    if step.repeats:
        return True
    if step.action.kind == TIMEOUT:  # but not the pause before a retry
        own = [
            other for other in story if other.name == step.name and other.action.kind
        ]
        return not own or own[-1].move not in (LOSE_REPLY, LOSE_REQUEST, FAIL_REQUEST)
    return step.input.event is not None and step.input.event not in STATE_NAMES


def _add_failed_requests(story: list[RunStep], step: RunStep) -> None:
    move = FAIL_REQUEST
    own = [index for index, other in enumerate(story) if other.name == step.name]
    is_disconnect = own and story[own[-1]].move == DISCONNECT
    # A watch could fire in between, so only without one can the disconnect be put off.
    can_wait = own and (own[-1] == len(story) - 1 or not story[own[-1]].client.watches)
    if step.input.event == SUSPENDED and is_disconnect and can_wait:
        del story[own[-1]]
        move = LOSE_REQUEST
    reply = Reply(Err.SESSION_EXPIRED if step.input.event == LOST else CONNECTION_LOSS)
    for action in step.input.failed:
        story.append(step._replace(move=move, input=Input(action, reply)))
        move = FAIL_REQUEST
