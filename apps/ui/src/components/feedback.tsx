import type { ReactNode } from "react";
import { ApiError, type Route } from "../api.ts";

export function Empty({ title, children }: { title: string; children?: ReactNode }) {
  return (
    <div className="card empty">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
    </div>
  );
}

export function ErrorNotice({ error }: { error: Error | undefined }) {
  if (!error) return null;
  return (
    <p role="alert" className="notice bad">
      {error.message}
      {error instanceof ApiError && error.hint && <span className="hint">Hint: {error.hint}</span>}
    </p>
  );
}

export function HealthBadge({ route }: { route: Route }) {
  const [label, tone] = healthOf(route);
  const role = route.role === "leader" ? undefined : capitalize(route.role);
  return (
    <span className="badges">
      <span className={`badge ${tone}`}>{label}</span>
      {role && role !== label && !route.finished && <span className="badge neutral">{role}</span>}
    </span>
  );
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export function isFailing(route: Route): boolean {
  return healthOf(route)[1] === "bad";
}

export function healthOf({
  state,
  healthy,
  paused,
}: Route): [label: string, tone: "good" | "warning" | "bad" | "neutral"] {
  const label = capitalize(state);
  if (state === "failed") return [label, "bad"];
  if (["idle", "stopping", "stopped", "completed"].includes(state)) return [label, "neutral"];
  if (!healthy) return ["Unhealthy", "bad"];
  if (paused) return ["Paused", "warning"];
  return state === "running" ? ["Healthy", "good"] : [label, "neutral"];
}
