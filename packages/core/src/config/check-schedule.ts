import type { InputCapabilities } from "../contract/capabilities.ts";
import type { NextTime, Scheduler } from "../contract/schedule.ts";
import { describeError, findMqbError } from "../errors/mqb-error.ts";
import type { Registry } from "../plugin/registry.ts";
import { suggest } from "./nearest.ts";
import type { Problems } from "./problems.ts";
import { findStore } from "./stores.ts";
import { isMap, typeName } from "../util/value-type.ts";

/** A validated `schedule`. */
export interface SchedulePlan {
  readonly cron: string;
  readonly timezone: string;
  /** The URL of the store through which replicas coordinate. */
  readonly store: string | undefined;
  readonly next: NextTime;
  readonly scheduler: Scheduler;
}

const FIELDS = ["cron", "timezone", "store"];
const EXAMPLE = 'write minute, hour, day, month and weekday, such as "0 3 * * *" or "*/15 * * * *", or "@daily"';

/** Validates the `schedule` of a route. Returns `undefined` if it has none, or an invalid one. */
export function checkSchedule(
  route: Readonly<Record<string, unknown>>,
  registry: Registry,
  routeProblems: Problems,
): SchedulePlan | undefined {
  const written = route["schedule"] ?? undefined;
  if (written === undefined) return undefined;
  const problems = routeProblems.at("schedule");
  const at = (field: string): Problems => (typeof written === "string" ? problems : problems.at(field));
  if (route["exit_on_empty"] === false)
    routeProblems
      .at("exit_on_empty")
      .error("MQB_CONFIG_VALUE", "each run of a schedule is a drain", "remove exit_on_empty or schedule");
  const fields = typeof written === "string" ? { cron: written } : readFields(written, problems);
  if (!fields) return undefined;
  const { cron, timezone = "UTC", store } = fields;
  if (cron === undefined) return problems.error("MQB_CONFIG_MISSING", 'the schedule has no "cron"', EXAMPLE);
  const scheduler = registry.service("scheduler");
  if (!scheduler) return problems.error("MQB_CONFIG_NO_SCHEDULER", "no plugin runs schedules", "install @mqb/schedule");
  const next = scheduler.parse(cron, timezone);
  if (typeof next !== "function") {
    const hint = next.field === "cron" ? EXAMPLE : "use an IANA name, such as Europe/Berlin";
    return at(next.field).error("MQB_CONFIG_VALUE", next.reason, hint);
  }
  checkStore(store, registry, problems);
  return { cron, timezone, store, next, scheduler };
}

/** Warns about an input that does not keep the messages that arrive between two runs. */
export function checkScheduledInput(scheme: string, input: InputCapabilities, problems: Problems): void {
  if (!input.listener && (input.bounded || input.redelivery !== "none")) return;
  problems.add({
    level: "warning",
    code: "MQB_CONFIG_SCHEDULE_INPUT",
    path: ["schedule"],
    message: `the ${scheme} source receives nothing between two runs, because it has no backlog`,
    hint: "remove the schedule, or read from a queue, stream, table or file",
  });
}

function readFields(written: unknown, problems: Problems): Partial<Record<string, string>> | undefined {
  if (!isMap(written))
    return problems.error("MQB_CONFIG_TYPE", `"schedule" must be a string or a map, not ${typeName(written)}`, EXAMPLE);
  const errorCount = problems.errors.length;
  const entries = Object.entries(written).filter(([, value]) => value !== null && value !== undefined);
  for (const [key, value] of entries) {
    if (!FIELDS.includes(key))
      problems.at(key).error("MQB_CONFIG_UNKNOWN_FIELD", `a schedule has no field "${key}"`, suggest(key, FIELDS));
    else if (typeof value !== "string" || value === "")
      problems.at(key).error("MQB_CONFIG_VALUE", `"${key}" must be a string that is not empty`);
  }
  return problems.errors.length > errorCount ? undefined : (Object.fromEntries(entries) as Record<string, string>);
}

function checkStore(store: string | undefined, registry: Registry, problems: Problems): void {
  if (store === undefined) {
    const message = "the schedule has no store, so every process with this route runs it at each time";
    const hint = 'set schedule.store to a database that the replicas share, or to "memory:" for a single process';
    problems.add({ level: "warning", code: "MQB_CONFIG_SCHEDULE_STORE", path: [], message, hint });
    return;
  }
  try {
    findStore(store, registry);
  } catch (error) {
    problems.at("store").error("MQB_CONFIG_VALUE", describeError(error), findMqbError(error, () => true)?.hint);
  }
}
