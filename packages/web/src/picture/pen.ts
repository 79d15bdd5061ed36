// The colours and the basic marks of the canvas. They are those of the style sheet.

import type { Place, Point } from "./layout";

const VARIABLES = {
  paper: "--paper",
  panel: "--panel",
  ink: "--ink",
  muted: "--muted",
  line: "--line",
  node: "--colour-6",
  heartbeat: "--colour-0",
  knows: "--colour-2",
  paused: "--colour-3",
  request: "--colour-4",
  degraded: "--colour-5",
  crashed: "--crashed",
  dead: "--dead",
  falsePositive: "--false-positive",
};

export type Colour = keyof typeof VARIABLES;

export interface Theme {
  colours: Record<Colour, string>;
  fontFamily: string;
  fontSize: number;
  /** On a slide, everything is drawn this many times larger. */
  zoom: number;
}

/** The widths of all lines are chosen for a font of this size. */
const LARGEST_FONT = 13;

/** A canvas knows no variables, so an element resolves them. */
export function themeOf(element: HTMLElement): Theme {
  const resolve = (variable: string) => {
    element.style.color = `var(${variable})`;
    return getComputedStyle(element).color;
  };
  const colours = Object.entries(VARIABLES).map(([name, variable]) => [name, resolve(variable)]);
  const { fontFamily, fontSize } = getComputedStyle(element);
  const zoom = Math.max(1, Number.parseFloat(fontSize) / LARGEST_FONT);
  return { colours: Object.fromEntries(colours), fontFamily, fontSize: Number.parseFloat(fontSize) / zoom, zoom };
}

export interface Style {
  fill?: Colour;
  stroke?: Colour;
  width?: number;
  dash?: number[];
  /** How far the dashes have moved along the line. */
  dashOffset?: number;
  opacity?: number;
}

/** Below this radius, a square looks like a circle, and is drawn several times as fast. */
const SMALLEST_CIRCLE = 1.6;

export class Pen {
  readonly #context: CanvasRenderingContext2D;
  readonly theme: Theme;

  constructor(context: CanvasRenderingContext2D, theme: Theme) {
    this.#context = context;
    this.theme = theme;
  }

  /** Draws the marks that `trace` adds, all in one style. */
  draw({ fill, stroke, width = 1, dash = [], dashOffset = 0, opacity = 1 }: Style, trace: () => void) {
    const context = this.#context;
    context.beginPath();
    trace();
    Object.assign(context, { globalAlpha: opacity, lineWidth: width, lineCap: "round", lineDashOffset: -dashOffset });
    context.setLineDash(dash);
    if (fill) {
      context.fillStyle = this.theme.colours[fill];
      context.fill();
    }
    if (stroke) {
      context.strokeStyle = this.theme.colours[stroke];
      context.stroke();
    }
  }

  /** For thousands of marks. To set the style for each takes too long, and so does one path with all of them. */
  drawEach({ fill = "ink", opacity = 1 }: Style, places: Place[], trace: (place: Place) => void) {
    Object.assign(this.#context, { globalAlpha: opacity, fillStyle: this.theme.colours[fill] });
    for (const place of places) {
      this.#context.beginPath();
      trace(place);
      this.#context.fill();
    }
  }

  line(...points: Point[]) {
    points.forEach(({ x, y }, index) => {
      if (index === 0) this.#context.moveTo(x, y);
      else this.#context.lineTo(x, y);
    });
  }

  circle({ x, y, radius }: Place) {
    if (radius < SMALLEST_CIRCLE) return this.square({ x, y, radius: 0.9 * radius });
    this.arc({ x, y, radius }, 1);
  }

  /** A share of a circle, clockwise from the top. */
  arc({ x, y, radius }: Place, share: number) {
    this.#context.moveTo(x, y - radius);
    this.#context.arc(x, y, radius, -Math.PI / 2, 2 * Math.PI * share - Math.PI / 2);
  }

  square({ x, y, radius }: Place) {
    this.#context.rect(x - radius, y - radius, 2 * radius, 2 * radius);
  }

  box(x: number, y: number, width: number, height: number, corner: number) {
    this.#context.roundRect(x, y, width, height, corner);
  }

  /** With a corner at the top. Four corners make a diamond. */
  polygon({ x, y, radius }: Place, corners: number) {
    const angles = Array.from({ length: corners }, (_, index) => (2 * Math.PI * index) / corners);
    this.line(...angles.map((angle) => ({ x: x + radius * Math.sin(angle), y: y - radius * Math.cos(angle) })));
    this.#context.closePath();
  }

  cross({ x, y, radius }: Place) {
    this.line({ x: x - radius, y: y - radius }, { x: x + radius, y: y + radius });
    this.line({ x: x - radius, y: y + radius }, { x: x + radius, y: y - radius });
  }

  /** A centred text. Without `isOnFill`, it has an outline that hides the lines behind it. It stays on the canvas. */
  text(text: string, at: Point, colour: Colour, { isOnFill = false, size = this.theme.fontSize } = {}) {
    const context = this.#context;
    const font = `600 ${size}px ${this.theme.fontFamily}`;
    Object.assign(context, { font, globalAlpha: 1, textAlign: "center", textBaseline: "middle", lineJoin: "round" });
    const margin = context.measureText(text).width / 2 + 2;
    const x = Math.max(margin, Math.min(context.canvas.width / context.getTransform().a - margin, at.x));
    context.setLineDash([]);
    Object.assign(context, {
      lineWidth: 4,
      strokeStyle: this.theme.colours.panel,
      fillStyle: this.theme.colours[colour],
    });
    if (!isOnFill) context.strokeText(text, x, at.y);
    context.fillText(text, x, at.y);
  }
}
