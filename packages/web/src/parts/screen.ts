// The size of things on the screen, and the preferences of the visitor.

import type { RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

export const PHONE = "(max-width: 40rem)";
export const DARK = "(prefers-color-scheme: dark)";
export const REDUCED_MOTION = "(prefers-reduced-motion: reduce)";

/** A reference for an element, and the size of that element. */
export function useSize<E extends HTMLElement>() {
  const ref = useRef<E>(null);
  const [size, setSize] = useState({ width: 0, height: 0 });
  useLayoutEffect(() => {
    const measure = () => setSize({ width: ref.current?.clientWidth ?? 0, height: ref.current?.clientHeight ?? 0 });
    const observer = new ResizeObserver(measure);
    if (ref.current) observer.observe(ref.current);
    return () => observer.disconnect();
  }, []);
  return [ref, size] as const;
}

/** Whether an element is on the screen, or within this margin around it. */
export function useOnScreen(ref: RefObject<HTMLElement | null>, rootMargin = "0px"): boolean {
  const [isOnScreen, setOnScreen] = useState(false);
  useLayoutEffect(() => {
    const follow = (entries: IntersectionObserverEntry[]) => setOnScreen(Boolean(entries.at(-1)?.isIntersecting));
    const observer = new IntersectionObserver(follow, { rootMargin });
    if (ref.current) observer.observe(ref.current);
    return () => observer.disconnect();
  }, [ref, rootMargin]);
  return isOnScreen;
}

export function useMedia(query: string): boolean {
  const [matches, setMatches] = useState(matchMedia(query).matches);
  useLayoutEffect(() => {
    const media = matchMedia(query);
    media.onchange = () => setMatches(media.matches);
    return () => {
      media.onchange = null;
    };
  }, [query]);
  return matches;
}

/** Gives the page another title for a while. That is what a bookmark or a shared link shows. */
export function useTitle(title: string | undefined) {
  useLayoutEffect(() => {
    if (!title) return;
    const before = document.title;
    document.title = `${title} | hbsim`;
    return () => {
      document.title = before;
    };
  }, [title]);
}
