import type { ReactNode } from "react";
import { ApiError, type Route } from "../api.ts";
import { capitalize } from "../format.ts";
import { healthOf } from "../health.ts";

export function Empty({ title, children }: { title: string; children?: ReactNode }) {
  return (
    <div className="card empty">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
    </div>
  );
}

export function ErrorNotice({ error }: { error: Error | null }) {
  if (!error) return null;
  return (
    <p role="alert" className="notice bad">
      {error.message}
      {error instanceof ApiError && error.hint && <span className="hint">Hint: {error.hint}</span>}
    </p>
  );
}

export function HealthBadge({ route }: { route: Route }) {
  const { label, tone } = healthOf(route);
  const role = route.role === "leader" ? undefined : capitalize(route.role);
  return (
    <span className="badges">
      <span className={`badge ${tone}`}>{label}</span>
      {role && role !== label && !route.finished && <span className="badge neutral">{role}</span>}
    </span>
  );
}
