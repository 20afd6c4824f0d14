import type { Route } from "../api.ts";
import { formatCount, formatDuration, formatTime, visible } from "../format.ts";
import { healthOf } from "../health.ts";
import { linkTo } from "../location.ts";

type Location = Pick<NonNullable<Route["failure"]>, "step" | "middleware">;

const PART_NAMES = { input: "source", handler: "handler", output: "target" };

function nameOf({ step, middleware }: Location): string {
  if (middleware !== undefined) return `${middleware.split(".").at(-1)} step`;
  return step ? PART_NAMES[step] : "route";
}

export function AttentionNotice({ route: { name, attention, input, messages } }: { route: Route }) {
  if (!attention) return null;
  const hasLetters = attention.reason === "rejecting" && (messages["dead_lettered"] ?? 0) > 0;
  return (
    <p role="status" className="notice warning">
      <strong>The route needs attention</strong>
      <span className="hint">
        {visible(attention.message)}{" "}
        {attention.reason === "source_missing" && input && <code>{visible(input.label)}</code>}
        {hasLetters && <a href={linkTo({ route: name, tab: "dead-letters" })}>See why.</a>}
      </span>
    </p>
  );
}

/** @param now The server's time, so that the browser's clock does not matter. */
export function FailureNotice({ route, now }: { route: Route; now: number }) {
  const { error, failure, state } = route;
  if (error === undefined) return null;
  if (!failure) {
    const isFailing = healthOf(route).tone === "bad";
    return (
      <p role="status" className={`notice ${isFailing ? "bad" : "warning"}`}>
        <strong>{isFailing ? `Unhealthy (${state})` : "Last error"}</strong>
        <span className="hint">{visible(error)}</span>
      </p>
    );
  }
  const { since_ms: since, next_retry_at_ms: next } = failure;
  const retries: Partial<Record<Route["state"], string>> = {
    connecting: "Connecting now.",
    reconnecting: "Reconnecting now.",
    running: "The route keeps trying.",
    failed: "The route has ended and does not retry.",
  };
  const retry = next === undefined ? retries[state] : `Next retry in ${formatDuration(Math.max(1000, next - now))}.`;
  return (
    <div className="notice bad">
      <p role="status">
        <strong>
          The {nameOf(failure)} has been failing since {formatTime(since, now)}
        </strong>
        <span className="hint">{visible(error)}</span>
      </p>
      <p className="muted">
        Failing for {formatDuration(now - since)}. {route.paused && !route.finished ? "The route is paused." : retry}
      </p>
    </div>
  );
}

export function RecentErrors({ errors, now }: { errors: NonNullable<Route["recent_errors"]>; now: number }) {
  return (
    <section className="card list" aria-label="Recent errors">
      <header>
        <h2>Recent errors</h2>
      </header>
      {errors.map(({ first_at_ms: first, last_at_ms: last, count, error, ...location }) => (
        <p key={first + error} className="wraps">
          <span className="hint muted">
            {formatTime(first, now)}
            {count > 1 && ` to ${formatTime(last, now)}, ${formatCount(count)} times`} · {nameOf(location)}
          </span>
          {visible(error)}
        </p>
      ))}
    </section>
  );
}
