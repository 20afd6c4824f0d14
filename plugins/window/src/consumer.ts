import {
  type Consumer,
  type EndpointStatus,
  endOfInput,
  type InputCapabilities,
  type MiddlewareContext,
  once,
  sessionKey,
} from "@mqb/sdk";
import { withDueRows } from "@mqb/sql/due";
import { Counter } from "./counter.ts";
import { errors } from "./errors.ts";
import { intakeOf } from "./intake.ts";
import { formatTime } from "./rows.ts";
import { END_OF_TIME, Schedule } from "./schedule.ts";
import { Sender } from "./sender.ts";
import type { Store } from "./store.ts";

type Context = MiddlewareContext<InputCapabilities>;

const HAS_LOGGED = sessionKey("window has logged its start");

/** Counts the messages of `source`, and delivers rows instead. It owns `store`. */
export function windowConsumer(source: Consumer, store: Store, keepMs: number, context: Context): Consumer {
  const { below, clock, log, session } = context;
  const counter = new Counter(store, below.system?.name === "kafka", context);
  const intake = intakeOf(source, counter, context);
  const schedule = new Schedule(store, new Sender(store, keepMs, context), counter, intake, context);
  // After a reconnect, a source without a position would start again.
  const ended: Consumer = { receive: () => Promise.reject(endOfInput()), close: () => intake.close() };
  const { receive, close } = withDueRows(store.run.hasEnded ? ended : intake, schedule, clock);

  if (session.first(HAS_LOGGED) && !store.isTemporary) {
    const counts = counter.isExact ? "counts are exact" : "a crash counts the unacknowledged messages again";
    log.info(`window keeps its rows in ${store.name}; ${counts}`);
  }

  return {
    receive,
    close: once(async () => {
      schedule.readUntil.close();
      try {
        await close();
        await counter.storePositions().catch(() => {});
        reportUnsent(store, schedule.readUntil.time, context);
      } finally {
        await store.close();
      }
    }),
    status(): EndpointStatus {
      const inner = source.status?.() ?? { healthy: true, target: "" };
      const { time, error } = schedule.readUntil;
      const readUntil = time > 0 && time < END_OF_TIME ? { read_until: formatTime(time) } : {};
      const details = { ...inner.details, unsent_rows: store.unsentRows, ...readUntil };
      return { ...inner, details, ...(error !== undefined && inner.healthy && { healthy: false, error }) };
    },
  };
}

/** Says what becomes of the rows that the route has not sent when it ends. */
function reportUnsent({ unsentRows: rows, isTemporary, name, plan }: Store, readUntil: number, context: Context): void {
  const reason = context.closing()?.reason;
  if (rows === 0 || reason === undefined || reason === "reconnect" || context.readOnly) return;

  if (isTemporary && context.below.advances) context.reportDropped("window", errors.UNSENT({ rows }), rows);
  else if (isTemporary && reason === "stop") context.log.warn(errors.UNSENT({ rows }).message);
  else if (reason === "end") {
    const first = Math.floor((readUntil - plan.graceMs) / plan.everyMs) * plan.everyMs;
    const windows = readUntil > 0 ? `the unfinished windows from ${formatTime(first)} on` : "unfinished windows";
    context.log.info(`window keeps ${rows} row(s) of ${windows} in ${name}, and sends them in a later run`);
  }
}
