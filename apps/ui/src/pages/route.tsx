import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { call, type Route } from "../api.ts";
import { ActionButton } from "../components/buttons.tsx";
import { useConfirmation } from "../components/confirmation.tsx";
import { AttentionNotice, FailureNotice } from "../components/failure.tsx";
import { ErrorNotice, HealthBadge } from "../components/feedback.tsx";
import { formatDuration, formatTime, plural } from "../format.ts";
import { linkTo } from "../location.ts";
import type { Sample } from "../status.ts";
import { DeadLetters } from "./dead-letters/page.tsx";
import { Overview } from "./overview.tsx";
import { Send } from "./send.tsx";
import { Tap } from "./tap.tsx";

const TABS = { overview: "Overview", tap: "Live messages", "dead-letters": "Dead letters", send: "Send a message" };

export function RoutePage({ route, history, tab }: { route: Route; history: readonly Sample[]; tab: string }) {
  const { name, schedule, stored, waiting } = route;
  const now = history.at(-1)?.time_ms ?? Date.now();
  // The tap also starts with the form for a test message, so that Live messages has that message afterward.
  const [isTapping, setTapping] = useState(false);
  if (!isTapping && (tab === "tap" || tab === "send")) setTapping(true);
  return (
    <>
      <Heading route={route} />
      {schedule && <Schedule schedule={schedule} />}
      {stored && <StoredRows stored={stored} now={now} />}
      {waiting && <Waiting waiting={waiting} now={now} />}
      <AttentionNotice route={route} />
      <FailureNotice route={route} now={now} />
      <nav aria-label="Route" className="tabs underlined">
        {Object.entries(TABS).map(([key, label]) => (
          <a key={key} href={linkTo({ route: name, tab: key })} aria-current={key === tab ? "page" : undefined}>
            {label}
          </a>
        ))}
      </nav>
      {tab === "overview" && <Overview route={route} history={history} />}
      {/* These tabs are only hidden, so that they keep their filters, selection and forms. */}
      <div className="stack" hidden={tab !== "tap"}>
        {isTapping && <Tap name={name} />}
      </div>
      <div className="stack" hidden={tab !== "dead-letters"}>
        <DeadLetters route={route} isShown={tab === "dead-letters"} />
      </div>
      <div className="stack" hidden={tab !== "send"}>
        <Send name={name} />
      </div>
    </>
  );
}

/** The route's name and health, and the buttons that control it. */
function Heading({ route }: { route: Route }) {
  const { name, state, paused } = route;
  const { dialog, ask } = useConfirmation();
  const { mutate, error, isPending } = useMutation({
    mutationFn: (operation: "routePause" | "routeResume" | "routeStart" | "routeRun") => call(operation, { name }),
  });
  const hasEnded = ["completed", "stopped", "failed"].includes(state);
  const pauseLabel = paused ? "Resume" : "Pause";
  const togglePause = (): void => mutate(paused ? "routeResume" : "routePause");
  const askToStart = (): void =>
    ask({
      title: `Start ${name} again?`,
      consequence: "A source without a checkpoint is read from its beginning.",
      action: "Start the route",
      onConfirm: () => mutate("routeStart"),
    });
  return (
    <>
      <div className="toolbar">
        <h1>{name}</h1>
        <HealthBadge route={route} />
        <ActionButton className="end" isBlocked={isPending} onClick={hasEnded ? askToStart : togglePause}>
          {hasEnded ? "Start…" : pauseLabel}
        </ActionButton>
        {state === "scheduled" && !paused && (
          <ActionButton isBlocked={isPending} onClick={() => mutate("routeRun")}>
            Run now
          </ActionButton>
        )}
      </div>
      <ErrorNotice error={error} />
      {dialog}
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
