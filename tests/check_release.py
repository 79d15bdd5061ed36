"""Installs the files of a release into an empty place, and checks that they give the same results everywhere.

    check_release.py digests PROGRAM   prints the digests of all built-in scenarios
    check_release.py native DIST       checks the checksums, and the wheel and the archive for this machine
    check_release.py emulated DIST     checks the archive for Linux on aarch64 with qemu
    check_release.py crate DIST        builds and checks the crate

It only needs Python, so that it also runs on macOS and Windows.
"""

import contextlib
import csv
import hashlib
import io
import os
import platform
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
import venv
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[1]
SCENARIOS = PROJECT / "scenarios"
FIRST_ANSWER = "A crash is detected after 12.6 s on average"

# The end of the name of the wheel, and the target of the archive.
PLATFORMS = {
    ("Linux", "x86_64"): ("manylinux*_x86_64", "x86_64-unknown-linux-gnu"),
    ("Linux", "aarch64"): ("manylinux*_aarch64", "aarch64-unknown-linux-gnu"),
    ("Darwin", "x86_64"): ("macosx*_x86_64", "x86_64-apple-darwin"),
    ("Darwin", "arm64"): ("macosx*_arm64", "aarch64-apple-darwin"),
    ("Windows", "AMD64"): ("win_amd64", "x86_64-pc-windows-gnu"),
}

USE_OF_THE_PACKAGE = """
from concurrent.futures import ThreadPoolExecutor
import hbsim

values = {"detector.misses": [2, 3]}
with ThreadPoolExecutor(2) as executor:
    assert hbsim.sweep("first", values, nodes=50, executor=executor).equals(hbsim.sweep("first", values, nodes=50))
assert "#/explore?scenario=first" in hbsim.play("first").html
"""

Command = list[str | Path]


def run(command: Command, *, exit_codes: tuple[int, ...] = (0,)) -> str:
    done = subprocess.run(command, capture_output=True, encoding="utf-8", check=False)
    if done.returncode not in exit_codes:
        sys.exit(f"error: {' '.join(map(str, command))} exits with {done.returncode}\n{done.stderr}")
    return done.stdout


def digests(program: Command) -> list[str]:
    """A line for each built-in scenario, sweep and set of conditions."""

    def line(file: Path) -> str:
        name = file.relative_to(SCENARIOS).with_suffix("").as_posix()
        match file.parent.name:
            case "sweeps":
                arguments = ["sweep", file]
            case "conditions":
                arguments = ["compare", "first", "leader", "--in", file, "--nodes=25"]
            case _:
                arguments = ["run", file]
        # One run may not meet an [[expect]].
        table = run([*program, *arguments, "--replications=1", "--format=csv", "--all-columns"], exit_codes=(0, 1))
        return " ".join([name, *(row["digest"] for row in csv.DictReader(io.StringIO(table)))])

    with ThreadPoolExecutor(os.cpu_count()) as executor:
        return sorted(executor.map(line, SCENARIOS.rglob("*.toml")))


def check_digests(name: str, program: Command, dist: Path) -> None:
    expected, actual = (dist / "digests.txt").read_text().splitlines(), digests(program)
    if actual != expected:
        sys.exit(f"error: {name} has other digests:\n" + "\n".join(sorted(set(actual) ^ set(expected))))
    print(f"{name}: all {len(actual)} scenarios have the same digests")


def check_files(program: Command) -> None:
    """Each kind of file is written and replaced. Windows has other rules for locks and renames."""
    for _ in range(2):
        run([*program, "run", "first", "--nodes=50", "--out=results", "--report=report.html", "--resume"])
        run([*program, "play", "--out=playground.html"])
    assert "A crash is detected" in Path("report.html").read_text(encoding="utf-8")
    assert Path("results/summary.csv").is_file() and not list(Path().glob(".*"))


def unpack(archive: Path) -> Path:
    shutil.unpack_archive(archive, "unpacked")
    [folder] = Path("unpacked").absolute().iterdir()
    return folder


def check_archive(dist: Path, target: str, emulator: Command) -> None:
    [archive] = dist.glob(f"hbsim-*-{target}.*")
    folder = unpack(archive)
    for name in ["LICENSE-MIT", "completions/hbsim.bash", "man/hbsim.1", "man/hbsim-tune.1"]:
        assert (folder / name).stat().st_size > 0, name
    [program] = folder.glob("hbsim*")
    check_files([*emulator, program])
    assert Path("playground.html").read_bytes() == (dist / "playground.html").read_bytes()
    check_digests(archive.name, [*emulator, program], dist)


def check_wheel(dist: Path, tag: str) -> None:
    [wheel] = dist.glob(f"hbsim-*-{tag}.whl")
    venv.create("environment", with_pip=True)
    programs = Path("environment", "Scripts" if os.name == "nt" else "bin").absolute()
    # There is no Rust on this PATH.
    os.environ["PATH"] = str(programs)
    started = time.monotonic()
    run([programs / "python", "-m", "pip", "install", wheel])
    assert run([programs / "hbsim", "run", "first"]).startswith(FIRST_ANSWER)
    print(f"{wheel.name}: {time.monotonic() - started:.0f} s from the wheel to the first answer")
    check_files([programs / "hbsim"])
    run([programs / "python", "-c", USE_OF_THE_PACKAGE])
    check_digests(wheel.name, [programs / "hbsim"], dist)


def check_profiles(crate: Path) -> None:
    """If a profile names a package that the crate does not use, everybody who installs it gets a warning."""
    manifest = tomllib.loads((crate / "Cargo.toml").read_text(encoding="utf-8"))
    lock = tomllib.loads((crate / "Cargo.lock").read_text(encoding="utf-8"))
    used = {package["name"] for package in lock["package"]}
    for name, profile in manifest["profile"].items():
        for package in profile.get("package", {}):
            assert package in used, f"remove {package} from [profile.{name}.package] in Cargo.toml"


def check_crate(dist: Path) -> None:
    # The libraries are not published yet, so Cargo must take them from here.
    patches = []
    for crate in sorted(dist.glob("hbsim-[a-z]*.crate")):
        shutil.unpack_archive(crate, "crates", "gztar")
        name, _version = crate.stem.rsplit("-", 1)
        patches += ["--config", f"patch.crates-io.{name}.path='{Path('crates', crate.stem).absolute()}'"]

    [program] = dist.glob("hbsim-[0-9]*.crate")
    shutil.unpack_archive(program, "crates", "gztar")
    source = Path("crates", program.stem)
    check_profiles(source)
    run(["cargo", "install", "--locked", *patches, "--path", source, "--root", "installed"])
    check_digests(program.name, [Path("installed/bin/hbsim").absolute()], dist)


def check_checksums(dist: Path) -> None:
    files = sorted(file for file in dist.iterdir() if file.name != "SHA256SUMS")
    actual = {f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}" for file in files}
    assert actual == set((dist / "SHA256SUMS").read_text().splitlines()), "the checksums differ"


def main(task: str, path: Path) -> None:
    match task:
        case "digests":
            print(*digests([path]), sep="\n")
        case "native":
            tag, target = PLATFORMS[platform.system(), platform.machine()]
            check_checksums(path)
            check_archive(path, target, emulator=[])
            check_wheel(path, tag)
        case "emulated":
            check_archive(path, "aarch64-unknown-linux-gnu", ["qemu-aarch64", "-L", "/usr/aarch64-linux-gnu"])
        case "crate":
            check_crate(path)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    argument = Path(sys.argv[2]).resolve()
    with tempfile.TemporaryDirectory() as empty, contextlib.chdir(empty):
        main(sys.argv[1], argument)
