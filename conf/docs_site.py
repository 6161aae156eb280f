"""MkDocs hooks that turn the manual, written for a repository's viewer, into a site."""

import re
from pathlib import Path
from typing import Any

from pymdownx.slugs import slugify

_ROOT = Path(__file__).resolve().parents[1]
_DOCS = _ROOT / "docs"
_INDEXES = {"English": "README.md", "简体中文": "README.zh.md"}
_INDEX_ENTRY = re.compile(r"^- \[(.+)\]\((.+)\)$", re.MULTILINE)
_RELATIVE_LINK = re.compile(r"\[([^\]]*)\]\((\.\./[^)]+)\)")
_INLINE_CODE = re.compile(r"(?<!</span>)<code>[^<]*</code>")
_EMPTY_HEADING = re.compile(r"<thead>\s*<tr>(\s*<th></th>)+\s*</tr>\s*</thead>")


def on_config(config: Any) -> None:
    """Build the navigation from the indexes, and name anchors as GitHub does."""
    config.nav = [{name: _navigation(index)} for name, index in _INDEXES.items()]
    config.mdx_configs["toc"] = {"permalink": True, "slugify": slugify(case="lower")}


def _navigation(index: str) -> list[Any]:
    text = (_DOCS / index).read_text(encoding="utf-8")
    navigation: list[Any] = [index]
    for part in text.split("\n## ")[1:]:
        heading = part.splitlines()[0]
        pages = [{title: path} for title, path in _INDEX_ENTRY.findall(part)]
        navigation.append({heading: pages})
    return navigation


def _language(path: str) -> str:
    return "zh" if path.endswith(".zh.md") else "en"


def on_page_markdown(markdown: str, page: Any, config: Any, **_: Any) -> str:
    """Adapt a page to the site."""
    source = _DOCS / page.file.src_uri
    return _with_repository_links(markdown, source.parent, config.repo_url)


def on_page_content(html: str, **_: Any) -> str:
    """Unescape `|` in a table's code, as GitHub does, and drop empty table headings."""
    html = _INLINE_CODE.sub(lambda code: code[0].replace(r"\|", "|"), html)
    return _EMPTY_HEADING.sub("", html)


def _with_repository_links(markdown: str, folder: Path, repository: str) -> str:
    """Point links that leave docs/ at the repository; without one, keep their text."""

    def rewrite(link: re.Match[str]) -> str:
        text, target = link.groups()
        path = (folder / target).resolve()
        if path.is_relative_to(_DOCS):
            return link[0]
        if not repository:
            return text
        source = path.relative_to(_ROOT).as_posix()
        return f"[{text}]({repository.rstrip('/')}/blob/main/{source})"

    return _RELATIVE_LINK.sub(rewrite, markdown)


def on_page_context(context: Any, page: Any, config: Any, **_: Any) -> Any:
    """Show the theme's own texts in the language of the page."""
    config.theme["language"] = _language(page.file.src_uri)
    return context
