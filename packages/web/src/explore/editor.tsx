// The editor for TOML. It underlines the errors that the engine has found.

import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { codeFolding, foldEffect, HighlightStyle, StreamLanguage, syntaxHighlighting } from "@codemirror/language";
import { toml } from "@codemirror/legacy-modes/mode/toml";
import { setDiagnostics } from "@codemirror/lint";
import { EditorView, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import type { Failure } from "../engine/types";
import { rangeOfTask } from "./notes";

const COLOURS = HighlightStyle.define([
  { tag: tags.comment, color: "var(--muted)" },
  { tag: [tags.string, tags.number], color: "var(--accent)" },
  { tag: tags.atom, fontWeight: "600" },
]);

interface Props {
  /** What the engine calls this text. */
  name: string;
  text: string;
  failure?: Failure;
  onChange(text: string): void;
}

/** An exercise needs its task in the text, but the page already shows it above the editor. */
function foldTask(editor: EditorView) {
  const range = rangeOfTask(editor.state.doc.toString());
  if (range) editor.dispatch({ effects: foldEffect.of(range) });
}

export function Editor(props: Props) {
  const { name, text, failure } = props;
  const parent = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(undefined);
  const latest = useRef(props);
  latest.current = props;

  useLayoutEffect(() => {
    view.current = new EditorView({
      parent: parent.current as HTMLElement,
      doc: latest.current.text,
      extensions: [
        lineNumbers(),
        EditorView.lineWrapping,
        history(),
        codeFolding(),
        keymap.of([...defaultKeymap, ...historyKeymap]),
        StreamLanguage.define(toml),
        syntaxHighlighting(COLOURS),
        EditorView.contentAttributes.of({ "aria-label": "The scenario as TOML", tabindex: "0" }),
        EditorView.updateListener.of(({ docChanged, state }) => {
          if (docChanged && state.doc.toString() !== latest.current.text) latest.current.onChange(state.doc.toString());
        }),
      ],
    });
    foldTask(view.current);
    return () => view.current?.destroy();
  }, []);

  // Another scenario is an edit like any other, so Undo brings the visitor's text back.
  useLayoutEffect(() => {
    const editor = view.current;
    if (!editor || editor.state.doc.toString() === text) return;
    editor.dispatch({ changes: { from: 0, to: editor.state.doc.length, insert: text } });
    foldTask(editor);
  }, [text]);

  useEffect(() => {
    if (!view.current) return;
    // The engine counts bytes, and the editor characters.
    const bytes = new TextEncoder().encode(view.current.state.doc.toString());
    const position = (byte: number) => new TextDecoder().decode(bytes.subarray(0, byte)).length;
    const marks = (failure?.diagnostics ?? []).flatMap(({ reason, help, source, range }) =>
      range && source === name
        ? [
            {
              from: position(range.start),
              to: position(range.end),
              severity: "error" as const,
              message: [reason, help].filter(Boolean).join("; "),
            },
          ]
        : [],
    );
    view.current.dispatch(setDiagnostics(view.current.state, marks));
  }, [failure, name]);

  return <div class="editor" ref={parent} />;
}
