"""`render` output for other tools, parsed as those tools would parse it."""

import re
from pathlib import Path
from typing import Any

import kubernetes_validate
import pytest
import yaml
from docker.auth import resolve_repository_name

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.core.config import config_files
from labctl.core.config.topology import LabSpec, plan
from labctl.core.deploy.formats import FORMATS, show, write
from labctl.core.lab.open_lab import OpenLab
from node.config.config import load_config
from node.image.variables import read


@pytest.fixture
def lab(tmp_path: Path) -> OpenLab:
    """Three voters and an observer that never started; n2 has a setting of its own."""
    folder = tmp_path / "home" / "labs" / "x"
    topology = plan(LabSpec(observers=1, base_port=21000), "x", "process", folder)
    for node in topology.nodes:
        config = config_files.zoo_cfg(topology, node, folder)
        config += "snapCount=500\n" if node.sid == 2 else ""
        config_files.write_node(folder / f"n{node.sid}", node, config)
    return OpenLab.at(topology, folder, Console("en"))


def test_compose_file_passes_the_lab_settings_to_the_image(
    lab: OpenLab, tmp_path: Path
) -> None:
    (path,) = write(lab, "compose", tmp_path / "out")
    services: Any = yaml.safe_load(path.read_text(encoding="utf-8"))["services"]
    assert list(services) == ["n1", "n2", "n3", "n4"]
    assert services["n4"]["ports"] == ["127.0.0.1:21003:2181", "127.0.0.1:21303:8080"]
    for name, service in services.items():
        generated_config = read(
            service["environment"], host=service["hostname"], stored_id=""
        )
        config = tmp_path / f"{name}.cfg"
        config.write_text("\n".join(generated_config.lines))
        (tmp_path / "myid").write_text(generated_config.my_id)
        output = config.read_text()
        assert "server.4=n4:2888:3888:observer;2181" in output
        assert "initLimit=10" in output
        assert ("snapCount=500" in output) == (name == "n2")
        assert f"n{generated_config.my_id}" == name


@pytest.mark.parametrize("form", ["procfile", "systemd"])
def test_each_server_gets_its_own_config_and_data_directory(
    lab: OpenLab, form: str, tmp_path: Path
) -> None:
    folder = tmp_path / "a folder"
    write(lab, form, folder)
    for node in lab.topology.nodes:
        config = load_config(str(folder / f"n{node.sid}" / "zoo.cfg"))
        assert config.my_id == node.sid
        assert config.client_port == node.client
        assert config.voters == {1, 2, 3}
        assert config.data_dir == str(folder / f"n{node.sid}" / "data")
        assert config.extra.get("snapCount") == ("500" if node.sid == 2 else None)
        assert "quorumlab.events" not in config.extra


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_render_refuses_to_overwrite_a_modified_file(
    lab: OpenLab, tmp_path: Path, encoding: str
) -> None:
    assert write(lab, "procfile", tmp_path) == write(lab, "procfile", tmp_path)
    (tmp_path / "Procfile").write_text("web: mine", encoding)
    (tmp_path / "n1" / "zoo.cfg").unlink()
    with pytest.raises(LabError) as raised:
        write(lab, "procfile", tmp_path)
    assert raised.value.code == 5
    assert not (tmp_path / "n1" / "zoo.cfg").exists(), "all of it, or nothing"


@pytest.mark.parametrize("form", FORMATS)
def test_render_prints_the_files_to_the_console(lab: OpenLab, form: str) -> None:
    for lang in ("en", "zh"):
        lab.console.page_lang = lang
        lines = list(show(lab, form))
        assert lines[0].startswith("#")
        assert any("x" in line for line in lines)


@pytest.mark.parametrize("form", ["compose", "swarm", "kubernetes"])
def test_rendered_image_is_not_on_a_public_registry(lab: OpenLab, form: str) -> None:
    (image,) = re.findall(r"(?m)^[ -]*image: (\S+)", "\n".join(show(lab, form)))
    registry, _ = resolve_repository_name(image)
    assert registry == "localhost"


@pytest.mark.parametrize("release", ["1.33", "1.37"])
def test_kubernetes_objects_pass_schema_validation(
    lab: OpenLab, release: str, tmp_path: Path
) -> None:
    objects = kubernetes(lab, tmp_path)
    assert [item["kind"] for item in objects] == [
        *("ConfigMap", "Service", "Service", "PodDisruptionBudget"),
        *("NetworkPolicy", "StatefulSet"),
    ]
    for item in objects:
        assert kubernetes_validate.validate(item, release, strict=True) == release
    objects[-1]["spec"]["template"]["spec"]["containers"][0]["imag"] = "x"
    with pytest.raises(kubernetes_validate.ValidationError, match="imag"):
        kubernetes_validate.validate(objects[-1], release, strict=True)


def test_each_pod_gets_the_zoo_cfg_for_its_ordinal(
    lab: OpenLab, tmp_path: Path
) -> None:
    config_map, peers, *_, servers = kubernetes(lab, tmp_path)
    spec = servers["spec"]
    numbers = [spec["ordinals"]["start"] + index for index in range(spec["replicas"])]
    pods = [f"{servers['metadata']['name']}-{number}" for number in numbers]
    assert list(config_map["data"]) == [f"{number}.cfg" for number in numbers]
    assert spec["serviceName"] == peers["metadata"]["name"]
    for number, pod in zip(numbers, pods, strict=True):
        path = tmp_path / "zoo.cfg"
        path.write_text(config_map["data"][f"{number}.cfg"])
        data = f"dataDir={tmp_path}\n"  # the pod's volume, with the myid of its number
        (tmp_path / "myid").write_text(str(number))
        path.write_text(path.read_text().replace("dataDir=/data\n", data))
        config = load_config(str(path))
        assert config.voters == {1, 2, 3}
        assert config.extra.get("snapCount") == ("500" if number == 2 else None)
        hosts = [config.servers[n].host for n in numbers]
        host_names = [
            name if name == pod else f"{name}.{spec['serviceName']}" for name in pods
        ]
        assert hosts == host_names


def test_kubernetes_render_rejects_gaps_in_server_ids(
    lab: OpenLab, tmp_path: Path
) -> None:
    lab.topology = lab.topology._replace(
        nodes=(lab.topology.nodes[0], lab.topology.nodes[2])
    )
    with pytest.raises(LabError, match="n1, n3"):
        kubernetes(lab, tmp_path)


def kubernetes(lab: OpenLab, folder: Path) -> list[Any]:
    """Return the objects of the file that `render kubernetes` writes."""
    (path,) = write(lab, "kubernetes", folder / "out")
    return list(yaml.safe_load_all(path.read_text(encoding="utf-8")))
