"""Functions that all notebooks use: guesses and charts."""

import math

from matplotlib import pyplot as plt


def reveal(guess, answer, unit=""):
    """Compares a guess with the answer.

    >>> reveal(None, 12.61, "s")
    Answer: 12.6 s. You have not written a guess into the cell above.
    >>> reveal(15.1, 12.61, "s")
    Your guess: 15.1 s. Answer: 12.6 s. You are off by a factor of 1.2.
    >>> reveal(12.5, 12.61, "s")
    Your guess: 12.5 s. Answer: 12.6 s. Correct!
    >>> reveal("12s", 12.61, "s")
    Write your guess as a number, without quotes and without a unit.
    """
    if isinstance(guess, str):
        print("Write your guess as a number, without quotes and without a unit.")
        return
    unit = f" {unit}" if unit else ""
    answer_text = f"Answer: {short(answer)}{unit}."
    if guess is None:
        print(f"{answer_text} You have not written a guess into the cell above.")
        return
    factor = max(guess, answer) / min(guess, answer) if guess > 0 and answer > 0 else math.inf
    if factor <= 1.05 or guess == answer:
        verdict = "Correct!"
    elif factor == math.inf:
        verdict = "That is not correct."
    else:
        verdict = f"You are off by a factor of {short(factor)}."
    print(f"Your guess: {short(guess)}{unit}. {answer_text} {verdict}")


def short(number):
    """A number with three digits.

    >>> short(0.000123456), short(12.61), short(124750), short(3)
    ('0.000123', '12.6', '124,750', '3')
    """
    return f"{number:,.0f}" if abs(number) >= 1000 else f"{number:.3g}"


def plot_rate(rows, x, label):
    """Draws false positives per node per day with their 95 % confidence intervals, or a triangle at the upper limit of 0."""
    counted, none = rows[rows.false_positives > 0], rows[rows.false_positives == 0]
    rate = counted.false_positives_per_node_day
    errors = [rate - counted.false_positives_per_node_day_low, counted.false_positives_per_node_day_high - rate]
    points, *_ = plt.errorbar(counted[x], rate, errors, fmt="o", label=label)
    plt.plot(none[x], none.false_positives_per_node_day_high, "v", color=points.get_color())
    plt.ylabel("false positives per node per day")
