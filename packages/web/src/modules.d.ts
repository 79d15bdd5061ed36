// The modules that vite.config.ts generates.

/** The results that `scripts/answers.ts` has computed. All texts are JSON, with gzip and Base64. */
declare module "prepared-answers" {
  /** The list of their calls, each as a text. */
  export const calls: string;
  /** Each is packed alone, so that the page only unpacks what it shows. */
  export const results: string[];
}

/** Where the page leads to. An address that the build does not know is empty. */
declare module "addresses" {
  export const documents: string;
  export const repository: string;
}

/** What wasm-bindgen writes for `engine/src/lib.rs`. */
declare module "engine-bindings" {
  export function initSync(options: { module: Uint8Array }): void;
  export function call(json: string): string;
}
