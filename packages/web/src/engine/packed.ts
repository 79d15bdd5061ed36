// The page is one file, so it carries binary data as text.

import { gunzipSync } from "fflate";

/** Reverses gzip and Base64. */
export function unpack(packed: string): Uint8Array {
  const characters = atob(packed);
  const bytes = new Uint8Array(characters.length);
  for (let index = 0; index < bytes.length; index++) bytes[index] = characters.charCodeAt(index);
  return gunzipSync(bytes);
}
