import { useCallback, useEffect, useState, useSyncExternalStore } from "react";

export interface Outcome<T> {
  readonly data?: T;
  readonly error?: Error;
  readonly pending?: boolean;
}

/** Runs `load` whenever its identity changes, so memoize it. The previous data remains until the next result. */
export function useQuery<T>(load: (signal: AbortSignal) => Promise<T>): Outcome<T> & { refresh(): void } {
  const [outcome, setOutcome] = useState<Outcome<T>>({ pending: true });
  const [version, setVersion] = useState(0);
  useEffect(() => {
    const controller = new AbortController();
    const settle = (next: Outcome<T>): void => {
      if (!controller.signal.aborted) setOutcome(next);
    };
    setOutcome((previous) => ({ ...previous, pending: true }));
    load(controller.signal).then(
      (data) => settle({ data }),
      (error: Error) => settle({ error }),
    );
    return () => controller.abort();
  }, [load, version]);
  return { ...outcome, refresh: useCallback(() => setVersion((previous) => previous + 1), []) };
}

/** Tracks an action that the user starts. A start is ignored while the previous one is pending. */
export function useAction<T>(): Outcome<T> & { run(action: () => Promise<T>): void } {
  const [outcome, setOutcome] = useState<Outcome<T>>({});
  return {
    ...outcome,
    run(action) {
      if (outcome.pending) return;
      setOutcome({ pending: true });
      action().then(
        (data) => setOutcome({ data }),
        (error: Error) => setOutcome({ error }),
      );
    },
  };
}

function onHashChange(listener: () => void): () => void {
  addEventListener("hashchange", listener);
  return () => removeEventListener("hashchange", listener);
}

/** The page and its parameters, from a fragment such as `#route=orders&tab=tap`. */
export function useLocation(): URLSearchParams {
  return new URLSearchParams(useSyncExternalStore(onHashChange, () => location.hash).slice(1));
}

export function linkTo(parameters: Record<string, string>): string {
  return `#${new URLSearchParams(parameters)}`;
}
