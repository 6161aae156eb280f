"""The files with which labctl runs on any Python: in a browser, or in a container.

They are our own source and our pure-Python libraries, enough for simulated labs.
"""

from importlib.metadata import distribution
from importlib.util import find_spec
from pathlib import Path

from labctl.base.shipped import SHIPPED

_LIBRARIES = {  # module: distribution
    "chardet": "chardet",
    "cloudpickle": "cloudpickle",
    "fastjsonschema": "fastjsonschema",
    "h11": "h11",
    "jinja2": "Jinja2",
    "markupsafe": "MarkupSafe",
    "rich": "rich",
    "segno": "segno",
    "typer": "typer",
    "yaml": "PyYAML",
}
# Neither a browser nor that container builds a site, or has Docker's SDK or pytest.
_LEFT_OUT = (
    "labctl/web/frontend/site/",
    "labctl/web/frontend/workers/",
    "labctl/web/frontend/preview.png",
    "labctl/core/runtimes/docker/",
    "labctl/testing/",
)
# Each version of Typer imports some of these.
_TYPER_LIBRARIES = ("annotated-doc", "click", "shellingham", "typing-extensions")


def libraries() -> dict[str, str]:
    """Return the distribution of each third-party module."""
    requirements = distribution("typer").requires or ()
    required = tuple(item for item in requirements if "extra ==" not in item)
    return _LIBRARIES | {
        name.replace("-", "_"): name
        for name in _TYPER_LIBRARIES
        if any(item.startswith(name) for item in required)
    }


def files() -> dict[str, Path]:
    """Return the files by their names in a folder for `sys.path`."""
    roots = [SHIPPED / name for name in ("node", "simulator", "conf")]
    for module in ("labctl", *libraries()):
        spec = find_spec(module)
        assert spec is not None, module
        origin = Path(str(spec.origin))
        roots.append(origin.parent if spec.submodule_search_locations else origin)
    found = {}
    for root in roots:
        for path in filter(Path.is_file, (root, *root.rglob("*"))):
            name = path.relative_to(root.parent)
            is_left_out = name.as_posix().startswith(_LEFT_OUT)
            if not (is_left_out or any(map(_is_unused, name.parts))):
                found[name.as_posix()] = path
    return found


def _is_unused(name: str) -> bool:
    is_binary = name == "__pycache__" or name.endswith((".so", ".pyd"))
    return is_binary or name == "bundled" or name.startswith(".")
