import { useSyncExternalStore } from "react";

const STORAGE_KEY = "mqb-theme";
const prefersDark = matchMedia("(prefers-color-scheme: dark)");
const listeners = new Set<() => void>();

function currentTheme(): string {
  return localStorage.getItem(STORAGE_KEY) ?? (prefersDark.matches ? "dark" : "light");
}

function applyTheme(): void {
  document.documentElement.dataset["theme"] = currentTheme();
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** `light` or `dark`: the user's choice, or else the system's. */
export function useTheme(): string {
  return useSyncExternalStore(subscribe, currentTheme);
}

export function toggleTheme(): void {
  localStorage.setItem(STORAGE_KEY, currentTheme() === "dark" ? "light" : "dark");
  applyTheme();
}

prefersDark.addEventListener("change", applyTheme);
applyTheme();
