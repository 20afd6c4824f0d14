import { useState } from "react";

const STORAGE_KEY = "mqb-configuration-draft";

export interface Draft {
  readonly text: string;
  /** The file's text when the draft was made. */
  readonly base: string;
}

/** The draft lasts as long as the browser's tab. */
export function useDraft(): [Draft | undefined, (draft: Draft | undefined) => void] {
  const [draft, setDraft] = useState<Draft | undefined>(() => {
    const stored = sessionStorage.getItem(STORAGE_KEY);
    return stored === null ? undefined : JSON.parse(stored);
  });
  const store = (next: Draft | undefined): void => {
    setDraft(next);
    if (next === undefined) sessionStorage.removeItem(STORAGE_KEY);
    else sessionStorage.setItem(STORAGE_KEY, JSON.stringify(next));
  };
  return [draft, store];
}
