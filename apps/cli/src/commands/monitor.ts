import { isatty } from "node:tty";
import { suggest } from "@mqb/core";
import { codeOf, sleep, systemClock } from "@mqb/core/plugin";
import { hostErrors, type LocalProcess, localProcesses, type OutputOf, operations } from "@mqb/host";
import { Argument, Option } from "commander";
import { defineCommand, integerOption, JSON_OPTION, type Runtime } from "../command.ts";
import { cliErrors } from "../errors.ts";
import { columns, formatDuration, oneLine, plural, terminalWidth, wrap } from "../format.ts";
import { CLEAR_SCREEN, describeRuns, describeStored, describeWaiting, parseInterval } from "./status.ts";

type RouteStatus = OutputOf<typeof operations.routesList>[number];
type TappedMessage = OutputOf<typeof operations.routeTap>["messages"][number];

interface Snapshot {
  readonly process: LocalProcess;
  /** Absent if the process did not respond. */
  readonly routes?: readonly RouteStatus[];
  readonly at: number;
}

const RESPONSE_TIMEOUT_MS = 5000;
const TAP_WAIT_MS = 5000;
/** Lets samples accumulate, so that a busy route serves a few requests per second at most. */
const TAP_INTERVAL_MS = 100;
const PID = integerOption("--pid <pid>", "only this process", 1);
const DEFAULT_WIDTH = 80;
const HEADER = [
  "PID",
  "ROUTE",
  "FLOW",
  "STATE",
  "ROLE",
  "IN/S",
  "OUT/S",
  "LAG",
  "AGE",
  "IN FLIGHT",
  "DELIVERED",
  "DEAD",
  "DROPPED",
];
/** Omitted in this order until the table fits. STATE also has any role other than `leader`. */
const OPTIONAL_COLUMNS = ["IN FLIGHT", "IN/S", "ROLE", "FLOW", "DELIVERED"];
const PART_NAMES = { input: "source", handler: "handler", output: "target" };
const MIN_NAME_LENGTH = 8;
const COMPACT = { notation: "compact", maximumFractionDigits: 1 } as const;

export const top = defineCommand<{ readonly interval?: number; readonly once?: true; readonly pid?: number }>({
  name: "top",
  summary: "Watch throughput, lag and errors",
  description:
    "It shows every `mqb run` of this user on this machine. On a terminal it refreshes until Ctrl-C; otherwise it prints once, after measuring for one interval. LAG is in messages or bytes, AGE is that of the oldest undelivered message, and DEAD counts the dead letters that wait for a replay. Messages that wait for a retry are counted below the table. Columns that do not fit the terminal, or else COLUMNS (default: 80), are omitted.",
  options: [
    new Option("--interval <secs>", "the time between measurements (default: 1)").argParser(parseInterval),
    new Option("--once", "print once, even on a terminal"),
    PID,
    JSON_OPTION,
  ],
  examples: ["mqb top", "mqb top --once --json"],
  async run({ options: { interval = 1, once, pid, json }, output, runtime }) {
    const isLive = !once && !json && isatty(1);
    const render = (rows: ReturnType<typeof withRates>): string[] =>
      renderTop(rows, terminalWidth(runtime.environment) ?? DEFAULT_WIDTH, Date.now());
    let previous = await snapshots(runtime, pid);
    if (isLive) output.result(`${CLEAR_SCREEN}${render(withRates(previous, [])).join("\n")}\n`);
    else if (previous.length === 0) return output.print([], render);
    while (await sleep(systemClock, interval * 1000, runtime.stop)) {
      const current = await snapshots(runtime, pid);
      if (runtime.stop.aborted) return;
      const rows = withRates(current, previous);
      if (!isLive) return output.print(rows, render);
      output.result(`${CLEAR_SCREEN}${render(rows).join("\n")}\n`);
      previous = current;
    }
  },
});

export const tap = defineCommand<{
  readonly limit?: number;
  readonly filter?: string;
  readonly metadata?: true;
  readonly pid?: number;
}>({
  name: "tap",
  summary: "Print live messages",
  description:
    "It shows a sample of a running route's messages, after the steps that `mqb explain --expand` lists under `input`: at most 50 per second and the first 16 KiB of each. The route never waits for it. Control characters are escaped, and binary payloads are shown as base64.",
  arguments: [new Argument("<route>", "the route's name")],
  options: [
    integerOption("--limit <n>", "exit after this many messages", 1),
    new Option("--filter <text>", "only messages with this text in the payload, or in the metadata as name=value"),
    new Option("--metadata", "also print the metadata"),
    PID,
    new Option("--json", "print one JSON object per message"),
  ],
  examples: ["mqb tap orders", "mqb tap orders --limit 10 --json"],
  async run({ args: [name = ""], options, output, runtime }) {
    const { stop } = runtime;
    const source = await findRoute(name, runtime, options.pid);
    let remaining = options.limit ?? Number.POSITIVE_INFINITY;
    let after: number | undefined;
    try {
      do {
        const input = { name, after, filter: options.filter, wait_ms: after === undefined ? 0 : TAP_WAIT_MS };
        const { messages, cursor, skipped } = await source.execute(operations.routeTap, input, stop);
        if (after === undefined) output.notice(`tapping route ${name} of process ${source.pid}\n`);
        after = cursor;
        for (const message of messages.slice(0, remaining)) {
          output.result(`${oneLine(options.json ? JSON.stringify(message) : tapLine(message, options.metadata))}\n`);
        }
        remaining -= messages.length;
        if (skipped > 0 && remaining > 0 && !options.filter)
          output.notice(`(${plural(skipped, "message")} not sampled)\n`);
        // A slow reader delays the next request instead of filling a buffer.
        await output.flush();
      } while (remaining > 0 && !output.closed && (await sleep(systemClock, TAP_INTERVAL_MS, stop)));
    } catch (error) {
      if (codeOf(error) === hostErrors.PROCESS_GONE.code) output.notice(`process ${source.pid} has exited\n`);
      else if (!stop.aborted) throw error;
    }
  },
});

function tapLine({ payload, encoding, truncated, size, metadata }: TappedMessage, withMetadata = false): string {
  return [
    encoding === "base64" ? `base64:${payload}` : payload,
    truncated ? `… (${size} bytes)` : "",
    withMetadata ? `  ${JSON.stringify(metadata)}` : "",
  ].join("");
}

async function snapshots({ environment }: Runtime, pid: number | undefined): Promise<Snapshot[]> {
  const candidates = localProcesses(environment).filter((process) => pid === undefined || process.pid === pid);
  const queries = candidates.map(async (process): Promise<Snapshot[]> => {
    try {
      const routes = await process.execute(operations.routesList, {}, AbortSignal.timeout(RESPONSE_TIMEOUT_MS));
      return [{ process, routes, at: performance.now() }];
    } catch (error) {
      return codeOf(error) === hostErrors.PROCESS_GONE.code ? [] : [{ process, at: performance.now() }];
    }
  });
  return (await Promise.all(queries)).flat();
}

async function findRoute(name: string, runtime: Runtime, pid: number | undefined): Promise<LocalProcess> {
  const all = await snapshots(runtime, pid);
  const matches = all.filter(({ routes }) => routes?.some((route) => route.name === name));
  if (matches.length === 1) return matches[0]!.process;
  if (matches.length > 1) {
    const pids = matches.map(({ process }) => process.pid).join(", ");
    throw cliErrors.USAGE({ message: `the processes ${pids} all run route ${name}`, hint: "select one with --pid" });
  }
  const known = all.flatMap(({ routes = [] }) => routes.map((route) => route.name));
  const hint = known.length > 0 ? suggest(name, known) : "start it with mqb run, as the same user";
  throw cliErrors.ROUTE_NOT_FOUND({ route: name, hint });
}

/** One entry per process, with messages per second since the previous snapshot. */
function withRates(current: readonly Snapshot[], previous: readonly Snapshot[]) {
  return current.map(({ process: { pid }, routes, at }) => {
    const earlier = previous.find(({ process }) => process.pid === pid);
    const rate = ({ name, messages, started_at_ms }: RouteStatus, ...counters: string[]): number | null => {
      const before = earlier?.routes?.find((route) => route.name === name && route.started_at_ms === started_at_ms);
      if (!earlier || !before) return null;
      return ((count(messages, counters) - count(before.messages, counters)) * 1000) / (at - earlier.at);
    };
    const measured = (routes ?? []).map((route) => ({
      ...route,
      received_per_second: rate(route, "received"),
      delivered_per_second: rate(route, "delivered"),
    }));
    return { pid, responding: routes !== undefined, routes: measured };
  });
}

function count(messages: RouteStatus["messages"], counters: readonly string[]): number {
  return counters.reduce((sum, counter) => sum + (messages[counter] ?? 0), 0);
}

export function renderTop(processes: ReturnType<typeof withRates>, width: number, now: number): string[] {
  if (processes.length === 0) return ["No mqb run process of this user was found."];
  const rows = processes.flatMap(({ pid, responding, routes }) => {
    if (routes.length === 0) return [[String(pid), "-", "-", responding ? "no routes" : "not responding"]];
    return routes.map((route) => [String(pid), ...cellsOf(route)]);
  });
  const notes = processes.flatMap(({ pid, routes }) =>
    routes.flatMap((route) => notesOf(route, now).map((note) => oneLine(`${route.name} [${pid}]: ${note}`, 400))),
  );
  const optional = processes.length === 1 ? ["PID", ...OPTIONAL_COLUMNS] : OPTIONAL_COLUMNS;
  return [
    ...fit(rows, optional, width),
    ...(notes.length > 0 ? ["", ...notes.flatMap((note) => wrap(note, width))] : []),
  ];
}

function cellsOf(route: ReturnType<typeof withRates>[number]["routes"][number]): string[] {
  const { input, output, messages, lag: { messages: waiting, bytes, oldest_age_ms: age } = {} } = route;
  const number = (value: number | null | undefined): string =>
    value?.toLocaleString("en-US", value < 1e6 ? { maximumFractionDigits: value < 10 ? 1 : 0 } : COMPACT) ?? "-";
  return [
    oneLine(route.name, 40),
    input && output ? `${input.scheme} -> ${output.scheme}` : "-",
    stateOf(route),
    route.role,
    number(route.received_per_second),
    number(route.delivered_per_second),
    waiting === undefined && bytes !== undefined ? formatBytes(bytes) : number(waiting),
    age === undefined ? "-" : formatDuration(age),
    number(count(messages, ["in_flight"])),
    number(count(messages, ["delivered"])),
    number(route.dead_letters_pending),
    number(count(messages, ["dropped", "rejected"])),
  ];
}

function formatBytes(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${Number((bytes / 1000 ** power).toFixed(1))}${["B", "kB", "MB", "GB", "TB"][power]}`;
}

function notesOf({ attention, schedule, stored, waiting, error, failure, input }: RouteStatus, now: number): string[] {
  const notes = attention ? [attention.message] : [];
  if (schedule) notes.push(describeRuns(schedule));
  if (stored) notes.push(describeStored(stored));
  const retried = describeWaiting(waiting, now);
  if (retried) notes.push(retried);
  for (const { name, copied_rows: copied, estimated_rows: estimate } of input?.tables ?? [])
    if (copied !== undefined) notes.push(`copying ${name}: ${copied}${estimate ? ` of about ${estimate}` : ""} rows`);
  if (!failure) return error === undefined ? notes : [...notes, error];
  const { step, middleware = step ? PART_NAMES[step] : "route", since_ms: since, next_retry_at_ms: next } = failure;
  const retry = next === undefined ? "" : `, next retry in ${formatDuration(next - now + 999)}`;
  return [...notes, `${middleware} failing for ${formatDuration(now - since)}${retry}: ${error}`];
}

/** Omits optional columns, and then shortens the route names, until the table fits. */
function fit(rows: readonly string[][], optional: readonly string[], width: number): string[] {
  const render = (omitted: number, nameLength?: number): string[] => {
    const shown = HEADER.filter((title) => !optional.slice(0, omitted).includes(title));
    const cell = (row: string[], title: string): string =>
      oneLine(row[HEADER.indexOf(title)] ?? "", title === "ROUTE" ? nameLength : undefined);
    return columns([shown, ...rows.map((row) => shown.map((title) => cell(row, title)))]);
  };
  const excess = (lines: string[]): number => Math.max(...lines.map(({ length }) => length)) - width;
  for (let omitted = 0; omitted <= optional.length; omitted++) if (excess(render(omitted)) <= 0) return render(omitted);
  const longest = Math.max(...rows.map(([, name = ""]) => name.length));
  return render(optional.length, Math.max(MIN_NAME_LENGTH, longest - excess(render(optional.length))));
}

function stateOf({ state, healthy, paused, attention }: RouteStatus): string {
  const isActive = state === "running" || state === "scheduled";
  if (isActive && healthy && attention) return "attention";
  if (isActive && healthy) return paused ? "paused" : state;
  return `${isActive ? "unhealthy" : state}${paused ? "/paused" : ""}`;
}
