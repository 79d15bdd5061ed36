// Which keys an edit of a scenario concerns. The text need not be valid TOML while somebody types.

/** Whether a paragraph that differs between two texts names this key, such as `timeout` for `detector.timeout`. */
export function isEdited(key: string, before: string, after: string): boolean {
  const [oldParagraphs, newParagraphs] = [before.split("\n\n"), after.split("\n\n")];
  const edited = [
    ...oldParagraphs.filter((paragraph) => !newParagraphs.includes(paragraph)),
    ...newParagraphs.filter((paragraph) => !oldParagraphs.includes(paragraph)),
  ];
  const name = key.slice(key.lastIndexOf(".") + 1);
  return edited.some((paragraph) => paragraph.includes(name));
}
