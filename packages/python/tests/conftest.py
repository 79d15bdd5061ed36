from pathlib import Path

import pytest

SCENARIO = """
duration = "5m"
replications = 10
cluster = { nodes = 20 }
topology = { kind = "centralized", interval = "1s" }
detector = { kind = "timeout", timeout = "3s" }
network = { loss = 0.05 }
faults = [{ kind = "crash", nodes = "random:2", at = { between = ["1m", "4m"] } }]
"""


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Each test runs in a folder of its own, with the scenario small.toml."""
    (tmp_path / "small.toml").write_text(SCENARIO)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path_factory.mktemp("cache")))
    monkeypatch.chdir(tmp_path)
    return tmp_path
