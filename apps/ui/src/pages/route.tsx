import { call, type Route } from "../api.ts";
import { ActionButton } from "../components/access.tsx";
import { FailureNotice } from "../components/failure.tsx";
import { ErrorNotice, HealthBadge } from "../components/feedback.tsx";
import { formatDuration, formatTime, plural } from "../format.ts";
import { linkTo, useAction } from "../hooks.ts";
import type { Sample } from "../status.ts";
import { DeadLetters } from "./dead-letters.tsx";
import { Overview } from "./overview.tsx";
import { Send } from "./send.tsx";
import { Tap } from "./tap.tsx";

const TABS = { overview: "Overview", tap: "Live messages", "dead-letters": "Dead letters", send: "Send a message" };

export function RoutePage({ route, history, tab }: { route: Route; history: readonly Sample[]; tab: string }) {
  const { name, state, paused, schedule, stored, waiting } = route;
  const action = useAction();
  const hasEnded = ["completed", "stopped", "failed"].includes(state);
  const pauseLabel = paused ? "Resume" : "Pause";
  const toggle = (): void => {
    const warning = `Start ${name} again? A source without a checkpoint is read from its beginning.`;
    if (!hasEnded) action.run(() => call(paused ? "routeResume" : "routePause", { name }));
    else if (confirm(warning)) action.run(() => call("routeStart", { name }));
  };
  return (
    <>
      <div className="toolbar">
        <h1>{name}</h1>
        <HealthBadge route={route} />
        <ActionButton className="end" onClick={toggle}>
          {hasEnded ? "Start" : pauseLabel}
        </ActionButton>
        {state === "scheduled" && !paused && (
          <ActionButton onClick={() => action.run(() => call("routeRun", { name }))}>Run now</ActionButton>
        )}
      </div>
      <ErrorNotice error={action.error} />
      {schedule && <Schedule schedule={schedule} />}
      {stored && <StoredRows stored={stored} now={history.at(-1)?.time_ms ?? Date.now()} />}
      {waiting && <Waiting waiting={waiting} now={history.at(-1)?.time_ms ?? Date.now()} />}
      <FailureNotice route={route} now={history.at(-1)?.time_ms ?? Date.now()} />
      <nav aria-label="Route" className="tabs underlined">
        {Object.entries(TABS).map(([key, label]) => (
          <a key={key} href={linkTo({ route: name, tab: key })} aria-current={key === tab ? "page" : undefined}>
            {label}
          </a>
        ))}
      </nav>
      {tab === "overview" && <Overview route={route} history={history} />}
      {tab === "tap" && <Tap name={name} />}
      {tab === "dead-letters" && <DeadLetters name={name} />}
      {tab === "send" && <Send name={name} />}
    </>
  );
}

function StoredRows({ stored, now }: { stored: NonNullable<Route["stored"]>; now: number }) {
  const { unsent_rows: rows, read_until_ms: readUntil } = stored;
  return (
    <p>
      Stored and not sent yet: {plural(rows, "row")}.
      {readUntil !== undefined && ` The source has been read up to ${formatTime(readUntil, now)}.`}
    </p>
  );
}

function Waiting({ waiting, now }: { waiting: NonNullable<Route["waiting"]>; now: number }) {
  const { messages, since_ms: since } = waiting;
  return (
    <p>
      Waiting for a retry: {plural(messages, "message")}.
      {since !== undefined && ` The oldest has waited for ${formatDuration(now - since)}.`}
    </p>
  );
}

function Schedule({ schedule }: { schedule: NonNullable<Route["schedule"]> }) {
  const { cron, timezone, last, next_at_ms: next, runs } = schedule;
  const time = (ms: number): string => new Date(ms).toLocaleString("en", { hourCycle: "h23", timeZoneName: "short" });
  return (
    <p>
      Schedule: <code>{cron}</code> ({timezone}).{" "}
      {last
        ? `The last run ${last.outcome} at ${time(last.ended_at_ms)} and delivered ${plural(last.delivered, "message")}.`
        : "No run yet."}
      {next !== undefined && ` The next run is at ${time(next)}.`}
      {runs.skipped > 0 && ` Skipped: ${plural(runs.skipped, "run")}.`}
    </p>
  );
}
