"""`make bench SUITE=pythons`: our server on several interpreters, measured in turn."""

from pathlib import Path

from bench.compare import new_parser, run_parts
from bench.parts import overview
from bench.sides import python_side


def main() -> None:
    """Measure and print the table."""
    parser = new_parser("Compare interpreters, or two versions of our server.")
    parser.add_argument(
        "--jit", metavar="PATH", help="also measure this interpreter with its JIT on"
    )
    parser.add_argument(
        "--against",
        type=Path,
        metavar="FOLDER",
        help="also measure this checkout of another version; implies --no-write",
    )
    options = parser.parse_args()
    sides = [python_side(), *map(python_side, options.python)]
    if options.jit:
        sides.append(python_side(options.jit, jit=True))
    if options.against:
        sides.append(python_side(checkout=options.against.resolve()))
        options.write = False  # the pages describe this version only
    run_parts({"pythons": overview}, sides, options)


if __name__ == "__main__":
    main()
