import type { Route } from "./api.ts";
import { capitalize } from "./format.ts";

interface Health {
  readonly label: string;
  readonly tone: "good" | "warning" | "bad" | "neutral";
  /** Why an operator should look at the route. Absent if there is no need to. */
  readonly problem?: string;
}

export function healthOf({ state, healthy, paused, attention, error = "" }: Route): Health {
  const label = capitalize(state);
  const isActive = !["idle", "stopping", "stopped", "completed"].includes(state);
  if (state === "failed") return { label, tone: "bad", problem: error };
  if (isActive && !healthy) return { label: "Unhealthy", tone: "bad", problem: error };
  if (attention) return { label: "Needs attention", tone: "warning", problem: attention.message };
  if (isActive && paused) return { label: "Paused", tone: "warning" };
  return state === "running" ? { label: "Healthy", tone: "good" } : { label, tone: "neutral" };
}

export function hasProblem(route: Route): boolean {
  return healthOf(route).problem !== undefined;
}

/** Whether a lowercase text starts a word for the route's health. "unhealthy" finds every route that has a problem. */
export function matchesHealth(route: Route, text: string): boolean {
  const words = [healthOf(route).label.toLowerCase()];
  if (hasProblem(route)) words.push("unhealthy", "problem");
  if (route.attention) words.push("needs attention", "attention");
  if (route.paused) words.push("paused");
  // Only the start counts, or "healthy" would also find the unhealthy routes.
  return words.some((word) => word.startsWith(text));
}
