import { isatty } from "node:tty";
import { sleep, systemClock } from "@mqb/core/plugin";
import { type InstanceRecord, operations, type Summary } from "@mqb/host";
import { InvalidArgumentError, Option } from "commander";
import { defineCommand, JSON_OPTION } from "../command.ts";
import { columns, formatDuration, plural, printable } from "../format.ts";

export const CLEAR_SCREEN = "\x1b[H\x1b[2J";
const HEADER = ["INSTANCE", "NAME", "FLOW", "STATE", "RATE", "AVG", "TOTAL", "PENDING", "UPTIME"];

export const status = defineCommand<{ readonly watch?: number | false }>({
  name: "status",
  summary: "Show running routes",
  description:
    "It shows the mqb processes of this user on this machine. Each process updates a status file every 2 s. Errors are shown only as `error`, unless MQB_STATUS_SHOW_ERRORS=1 is set for both the process and this command.",
  options: [
    new Option("--watch [secs]", "refresh at this interval; the default on a terminal")
      .preset("1")
      .argParser(parseInterval),
    new Option("--no-watch", "print once, even on a terminal"),
    JSON_OPTION,
  ],
  examples: ["mqb status", "mqb status --json"],
  async run({ options: { json, watch = !json && isatty(1) && 1 }, host, output, runtime }) {
    do {
      const instances = await host.execute(operations.instances, {});
      if (json) output.result(`${JSON.stringify(instances, null, watch ? 0 : 2)}\n`);
      else output.result((watch ? CLEAR_SCREEN : "") + statusTable(instances, Date.now()));
    } while (watch && (await sleep(systemClock, watch * 1000, runtime.stop)));
  },
});

export function parseInterval(text: string): number {
  if (/^\d+(?:\.\d+)?$/.test(text) && Number(text) >= 0.1 && Number(text) <= 86_400) return Number(text);
  throw new InvalidArgumentError("Expected seconds from 0.1 to 86400.");
}

export function statusTable(instances: readonly InstanceRecord[], now: number): string {
  if (instances.length === 0) return "No running mq-bridge instances.\n";
  const table = columns([HEADER, ...instances.flatMap((instance) => rowsOf(instance, now))]);
  const notes = instances.flatMap(({ pid, routes }) =>
    routes.flatMap(({ label, attention, schedule, stored, waiting }) =>
      [
        attention?.message,
        schedule && describeRuns(schedule),
        stored && describeStored(stored),
        describeWaiting(waiting, now),
      ].flatMap((note) => (note ? `${label} [${pid}]: ${note}` : [])),
    ),
  );
  return printable(`${[...table, ...(notes.length > 0 ? ["", ...notes] : [])].join("\n")}\n`);
}

interface Runs {
  readonly next_at_ms?: number | null | undefined;
  readonly last?: { readonly outcome: string; readonly ended_at_ms: number } | null | undefined;
}

/** The last result and the next time of a scheduled route. */
export function describeRuns({ last, next_at_ms: next }: Runs): string {
  const result = last ? `last run ${last.outcome} at ${time(last.ended_at_ms)}` : "no run yet";
  return typeof next === "number" ? `${result}, next run at ${time(next)}` : result;
}

interface Stored {
  readonly unsent_rows: number;
  readonly read_until_ms?: number | null | undefined;
}

/** The rows that a step holds, and how far it has read its source. */
export function describeStored({ unsent_rows: rows, read_until_ms: readUntil }: Stored): string {
  const unsent = plural(rows, "unsent row");
  return typeof readUntil === "number" ? `${unsent}, source read up to ${time(readUntil)}` : unsent;
}

/** The messages that wait for a retry, unless there are none. */
export function describeWaiting(waiting: InstanceRecord["routes"][number]["waiting"], now: number): string | undefined {
  if (!waiting?.messages) return undefined;

  const { messages, since_ms: since } = waiting;
  const count = `${plural(messages, "message")} waiting for a retry`;
  return since === undefined ? count : `${count}, the oldest for ${formatDuration(now - since)}`;
}

function time(ms: number): string {
  return new Date(ms).toJSON()?.replace(/\.\d+Z$/, "Z");
}

function rowsOf(instance: InstanceRecord, now: number): string[][] {
  const { kind, workspace_label, pid, started_at_ms, routes, consumers, publishers } = instance;
  const name = `${kind} ${workspace_label} [${pid}]`;
  const entries = [...routes.map((route) => ({ ...route, endpoint: flowOf(route) })), ...consumers, ...publishers];
  if (entries.length === 0) return [[name, "-", "-", "idle", "-", "-", "-", "-", formatDuration(now - started_at_ms)]];
  const rate = (perSecond: number): string => (perSecond > 0 ? `${perSecond.toFixed(1)}/s` : "-");
  return entries.map(({ label, endpoint, summary }, index) => [
    name,
    label,
    endpoint,
    shownState(summary, routes[index]),
    rate(summary.running ? summary.throughput : 0),
    rate(summary.average_throughput ?? 0),
    String(summary.message_sequence),
    backlog(summary),
    formatDuration(now - (summary.started_at_ms ?? started_at_ms)),
  ]);
}

function flowOf({ input, output }: InstanceRecord["routes"][number]): string {
  return `${input.scheme ?? input.endpoint} -> ${output.scheme ?? output.endpoint}`;
}

function shownState(summary: Summary, route: InstanceRecord["routes"][number] | undefined): string {
  if (route?.paused && !summary.outcome) return summary.healthy ? "paused" : "unhealthy/paused";
  if (summary.healthy && route?.attention) return "attention";
  return summary.healthy && route?.schedule?.waiting ? "scheduled" : stateOf(summary);
}

export function stateOf(summary: Summary): string {
  if (summary.outcome === "completed") return summary.error ? "completed (error)" : "completed";
  if (summary.outcome) return summary.outcome;
  if (summary.running) return summary.healthy ? "running" : "unhealthy";
  return summary.started_at_ms ? "unhealthy" : "idle";
}

function backlog({ pending, capacity }: Summary): string {
  if (typeof pending !== "number") return "-";
  return typeof capacity === "number" ? `${pending}/${capacity}` : String(pending);
}
