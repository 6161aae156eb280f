"""The answers on the course's page of questions that are entries of the glossary."""

from labctl.core.glossary.answers import answers
from tools.references.glossary import escaped_text


def parts(lang: str) -> dict[str, str]:
    terms = [answer.term for answer in answers(lang) if answer.term]
    return {term: escaped_text(f"term.{term}", lang) for term in terms}
