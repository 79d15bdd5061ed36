"""Functions that all notebooks use: guesses and charts."""

import math

import altair as alt
import pandas as pd

# Colours that colour-blind readers can distinguish (Okabe and Ito). Lines also differ in their dashes.
COLOURS = ["#0072B2", "#D55E00", "#009E73", "#CC79A7", "#56B4E9", "#E69F00", "#000000"]
SIMULATED, THEORY, HIGHLIGHT = "#0072B2", "#555555", "#D55E00"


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


SEEN, NOT_SEEN = "simulated, with 95 % confidence interval", "none in the simulation: 95 % upper limit"


def with_upper_limits(table, column):
    """For rare events: the rate or, if there were none, its 95 % upper limit. The new column `kind` says which of them it is."""
    seen = table[column] > 0
    limit = table[f"{column}_high"]
    return table.assign(
        shown=table[column].where(seen, limit),
        low=table[f"{column}_low"].where(seen, limit),
        high=limit,
        kind=seen.map({True: SEEN, False: NOT_SEEN}),
    )


def curves(table, x, column, series, y_axis, rare=False):
    """A line for each value of the column `series`, with 95 % confidence intervals.

    `x` is an Altair encoding, `y_axis` has the options of the other axis. With `rare`, triangles show upper limits where
    there were no events.
    """
    if rare:
        table = with_upper_limits(table, column)
        y, low, high = "shown", "low", "high"
    else:
        y, low, high = column, f"{column}_low", f"{column}_high"
    order = list(dict.fromkeys(table[series]))
    colour = alt.Color(f"{series}:N", sort=order, title=None)
    dash = alt.StrokeDash(f"{series}:N", sort=order, legend=None)
    base = alt.Chart(table)
    # A line through upper limits would show a trend that was not measured.
    measured = base.transform_filter(alt.datum.kind == SEEN) if rare else base
    lines = measured.mark_line(opacity=0.6).encode(x, alt.Y(f"{y}:Q", **y_axis), colour, dash)
    bars = base.mark_rule().encode(x, alt.Y(f"{low}:Q"), alt.Y2(f"{high}:Q"), colour)
    points = base.mark_point().encode(x, alt.Y(f"{y}:Q"), colour)
    if rare:
        legend = alt.Legend(symbolFillColor="#555", symbolStrokeColor="#555")
        scale = alt.Scale(domain=[SEEN, NOT_SEEN], range=["circle", "triangle-down"])
        points = points.encode(alt.Shape("kind:N", title=None, legend=legend, scale=scale))
    return lines + bars + points


def line(xs, function, **columns):
    """A table with the values of a function, to draw it as a line."""
    return pd.DataFrame([{"x": x, "y": function(x), **columns} for x in xs])


def titled(chart, title, *subtitle, width=520, height=260):
    """Adds a title to a chart."""
    return chart.properties(title=alt.Title(title, subtitle=list(subtitle)), width=width, height=height)


@alt.theme.register("lesson", enable=True)
def theme():
    """Font sizes for a lecture hall."""
    axis = {"labelFontSize": 13, "titleFontSize": 14, "titleFontWeight": "normal", "gridColor": "#e4e4e4"}
    return {
        "config": {
            "background": "white",
            "axis": axis,
            "legend": {
                "labelFontSize": 13,
                "titleFontSize": 13,
                "titleFontWeight": "normal",
                "labelLimit": 400,
                "symbolStrokeWidth": 2.5,
                "symbolSize": 90,
            },
            "header": {"labelFontSize": 13, "titleFontSize": 14},
            "title": {
                "anchor": "start",
                "fontSize": 17,
                "subtitleFontSize": 14,
                "subtitleColor": "#444444",
                "offset": 14,
            },
            "range": {"category": COLOURS},
            "view": {"stroke": None},
            "line": {"strokeWidth": 2.5},
            "point": {"size": 70, "filled": True, "opacity": 1},
            "rule": {"strokeWidth": 2},
        }
    }


# Pictures work in any Jupyter, in a repository viewer, in print and without a network.
alt.renderers.enable("png", ppi=144)
