import { type CheckContext, type Diagnostic, diagnosticOf, type MqbError } from "@mqb/sdk";
import type { MiddlewareCommands, StepRoute, StoreRequest } from "@mqb/sdk/commands";
import { isDatabase, isTemporaryStore, withDefaultTable } from "@mqb/sql/due";
import type { WindowSettings } from "./config.ts";
import { invalidConfig } from "./errors.ts";
import { keyPaths, planOf, WINDOW_START } from "./plan.ts";
import { LAYOUT } from "./rows.ts";
import { keepMsOf, omittedKey } from "./target.ts";

const HOUR_MS = 3_600_000;

/** The hooks for `mqb copy`, `check`, `explain`, `test` and `doctor`. */
export const commands: MiddlewareCommands = {
  examples: [
    {
      description: "Count the readings of each sensor per minute, and average them",
      command:
        "mqb copy 'readings.csv|window?every=1m&time=measured_at&key=sensor&fields.n=count&fields.mean=mean(reading)' per-minute.csv",
    },
  ],
  stores: "totals",
  withStore,
  checkRoute,
  explain,
  state: ({ store }: WindowSettings) => ({
    store: store ?? undefined,
    consequence: "each process sends rows for only its own messages",
  }),
  storeUrl: ({ store }: WindowSettings, { route, service }) =>
    isTemporaryStore(store!) ? undefined : withDefaultTable(store!, LAYOUT.step, route, service),
};

/** Reports a `store` that is missing, or is no SQL database. */
export function checkStore({ store }: WindowSettings, service: CheckContext["service"]): Diagnostic[] {
  if (store == null) return [diagnosticOf([], missingStore(false))];
  if (isTemporaryStore(store) || isDatabase(store, service)) return [];

  const hint = "write sqlite:PATH for a file, or the URL of a PostgreSQL or MySQL database whose plugin is installed";
  return [diagnosticOf(["store"], invalidConfig("store is not the URL of a SQL database", hint))];
}

/** The error for a window without `store`. The hint of a copy has the syntax of a URI. */
function missingStore(isCopy: boolean): MqbError {
  const option = isCopy ? "&store=" : "store: ";
  return invalidConfig(
    "store is missing: messages are acknowledged before their row is sent, so the rows must outlast the process",
    `add ${option}sqlite:/var/lib/mqb/windows.db on a persistent disk, or ${option}postgres://HOST/DATABASE, which replicas can share`,
  );
}

function withStore(written: unknown, { isTemporary, folder, copyId, service }: StoreRequest): unknown {
  // Validation reports options of any other type.
  if (typeof written !== "object" || Array.isArray(written)) return written;

  const { store } = { ...written } as { readonly store?: unknown };
  if (store != null) {
    const sharesName = copyId !== undefined && typeof store === "string" && isDatabase(store, service);
    return sharesName ? { ...written, store: withDefaultTable(store, LAYOUT.step, copyId, service) } : written;
  }

  // The name does not depend on the options, so changed options are refused instead of abandoning the stored rows.
  if (folder !== undefined) return { ...written, store: `sqlite:${folder}/window.db` };
  if (isTemporary) return { ...written, store: "memory:" };
  if (copyId !== undefined) throw missingStore(true);
  return written;
}

function checkRoute(settings: WindowSettings, route: StepRoute): Diagnostic[] {
  const refusal = (reason: string, hint: string): Diagnostic[] => [diagnosticOf([], invalidConfig(reason, hint))];

  if (route.responds)
    return refusal(
      "the route responds to requests, but a row is sent long after its requests have ended",
      "write the rows to a table, file or topic, and respond in another route",
    );
  const plan = planOf(settings);
  const omitted = omittedKey(plan, route.output);
  if (omitted !== undefined)
    return refusal(
      `the target's key lacks ${omitted}, so the rows of one window would replace each other`,
      `key the target by ${[WINDOW_START, ...plan.keys.map(({ name }) => name)].join(",")}`,
    );
  if (route.isCopy || route.hasDeadLetter || route.onError === "drop" || sendsAll(settings, route)) return [];
  return refusal(
    "a message can arrive after its window has closed, and the route does not say what becomes of it",
    "add dead_letter: late.jsonl to the route, or on_error: drop to discard such messages",
  );
}

/** Whether every row is sent at the end of the input and no earlier, so that no message can be late. */
function sendsAll({ store }: WindowSettings, { isDrain }: StepRoute): boolean {
  return isDrain && isTemporaryStore(store!);
}

function explain(settings: WindowSettings, route: StepRoute): string[] {
  const { every, time, key, fields, grace } = settings;
  const keys = keyPaths(key);
  const totals = Object.entries(fields).map(([name, aggregate]) => `${name}: ${aggregate}`);
  const group = keys.length === 0 ? "" : `${keys.join(", ")} and `;
  const clock = time == null ? "its timestamp in Kafka or JetStream, or else the clock" : `its field ${time}`;
  const rows = `It makes one row per ${group}window of ${every}, with ${totals.join(", ")}. A message's time is ${clock}.`;
  if (sendsAll(settings, route))
    return [
      rows,
      "All rows are sent at the end of the input, so no message is late.",
      ...explainStore(settings, route),
    ];

  const sending = route.isDrain
    ? `At the end of a run, it sends the rows whose window ended at least ${grace} before the run began. The others wait for a later run.`
    : `A row is sent once the source has been read up to ${grace} after the end of its window and after its last change.`;
  return [rows, sending, explainLateness(settings, route), ...explainStore(settings, route)];
}

function explainLateness(settings: WindowSettings, { output, hasDeadLetter }: StepRoute): string {
  const plan = planOf(settings);
  const keepMs = keepMsOf(settings, plan, output);
  const outcome = hasDeadLetter ? "becomes a dead letter" : "is dropped";
  if (keepMs > 0) {
    const keep = settings.keep ?? `${keepMs / HOUR_MS}h`;
    return `For another ${keep} (keep), a late message corrects its row, which is sent again. After that, it ${outcome}.`;
  }

  const rowKey = [WINDOW_START, ...plan.keys.map(({ name }) => name)].join(", ");
  const remedy = settings.keep == null ? ` To let it correct its row, key the target by ${rowKey}.` : "";
  return `A row is sent only once (keep is 0s), so a later message for it ${outcome}.${remedy}`;
}

function explainStore({ store }: WindowSettings, { input, hasPositions }: StepRoute): string[] {
  if (isTemporaryStore(store!)) {
    const crash = input.advances ? "a crash loses the unsent ones" : "a new run counts from the start";
    return [`The rows are kept in memory, so ${crash}.`];
  }

  let counts = "a crash loses the messages that it has not stored yet, because the source does not keep them";
  if (hasPositions) counts = "counts are exact after a crash too, because it stores the source's positions with them";
  else if (input.redelivery === "durable") counts = "a crash counts the unacknowledged messages again";
  return [
    `The rows are kept in ${store!.replace(/(?<=:\/\/)[^/?]*@|\?.*/gs, "")}, and a message is acknowledged once it is counted there.`,
    `An outage of the target changes no count, ${hasPositions ? "and" : "but"} ${counts}.`,
  ];
}
