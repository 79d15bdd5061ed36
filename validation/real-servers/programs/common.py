"""What all programs share. They get the lines to paste as their arguments."""

import signal
import sys

SETTINGS = dict(argument.split("=", 1) for argument in sys.argv[1:])


def numbers(*names: str) -> dict[str, int]:
    return {name: int(SETTINGS[name]) for name in names if name in SETTINGS}


def report(name: str, is_up: bool) -> None:
    sys.stdout.write(f"{'up' if is_up else 'down'} {name}\n")


def accept_stalls() -> None:
    """From SIGUSR1 to SIGUSR2, the main thread is busy with one long task. Other threads go on."""
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGUSR2})
    signal.signal(signal.SIGUSR1, lambda *_: signal.sigwait({signal.SIGUSR2}))
