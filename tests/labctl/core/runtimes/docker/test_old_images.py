"""Which images `prune` takes for outdated, under the names of every release."""

from types import SimpleNamespace

import pytest

from labctl.core.runtimes.docker import labels


@pytest.mark.parametrize(
    ("tags", "is_old"),
    [
        (["localhost/quorumlab/node:0.9.0"], False),
        (["localhost/quorumlab/node:0.9.0", "quorumlab/node:0.7.0"], False),
        (["localhost/quorumlab/node:0.8.0"], True),
        (["quorumlab/node:0.7.0"], True),
        (["docker.io/quorumlab/node:0.7.0"], True),  # as Podman lists it
        (["school.test/quorumlab/node:0.7.0", "quorumlab/node:0.7.0"], False),
    ],
)
def test_only_the_images_of_other_releases_are_old(tags, is_old, monkeypatch):
    monkeypatch.setattr(labels, "IMAGE", "localhost/quorumlab/node:0.9.0")
    image = SimpleNamespace(id="sha256:abc", tags=tags)
    client = SimpleNamespace(
        containers=SimpleNamespace(list=lambda **_: []),
        images=SimpleNamespace(list=lambda **_: [image]),
    )
    names = [resource.name for resource in labels.old_images(client)]
    assert names == (tags if is_old else [])
