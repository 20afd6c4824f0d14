import { useSyncExternalStore } from "react";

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
