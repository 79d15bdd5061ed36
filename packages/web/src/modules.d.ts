// The modules that vite.config.ts generates.

/** The chart code of the HTML reports. */
declare module "report-charts" {
  export function drawChart(container: HTMLElement, drawing: unknown, width: number): void;
  export function formatDuration(seconds: number, digits?: number): string;
  export const CONDITIONS: Record<import("./engine/types").Condition, { name: string; fill: () => string }>;
}

/** The engine, with gzip and Base64. */
declare module "engine-bytes" {
  const bytes: string;
  export default bytes;
}

/** What wasm-bindgen writes for `engine/src/lib.rs`. */
declare module "engine-bindings" {
  export function initSync(options: { module: Uint8Array }): void;
  export function call(json: string): string;
}
