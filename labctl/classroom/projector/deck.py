"""Puts slides and their recordings into one page of the front end."""

from collections.abc import Mapping, Sequence
from typing import Any

from labctl.base.i18n.text import LANGUAGES
from labctl.classroom.projector.slides import Slide
from labctl.web.pictures.page import page


def deck(
    slides: Sequence[Slide], lang: str, invitation: Mapping[str, str] | None = None
) -> str:
    """Return the page; with an `invitation` for phones, it fetches their votes."""
    recordings: dict[int, Mapping[str, Any]] = {}  # by identity
    documents = []
    for slide in slides:
        document = slide._asdict()
        # The page words the count itself, since it may leave out more rows.
        document["evidence"] = [x._asdict() for x in slide.evidence if not x.omitted]
        document["omitted"] = sum(row.omitted for row in slide.evidence)
        if shot := slide.shot:
            recordings[id(shot.recording)] = shot.recording
            number = list(recordings).index(id(shot.recording))
            document["shot"] = shot._asdict() | {"recording": number}
        documents.append(document)
    data = {
        "lang": lang,
        "slides": documents,
        "recordings": list(recordings.values()),
        "invitation": invitation,
    }
    return page("slides", data, slides[0].part[LANGUAGES.index(lang)])
