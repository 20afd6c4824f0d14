import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { hostErrors, type OutputOf, operations } from "@mqb/host";
import { Argument, Option } from "commander";
import { CONFIG_OPTIONS, defineCommand, integerOption, JSON_OPTION } from "../command.ts";
import { cliErrors } from "../errors.ts";
import { EXIT } from "../exit.ts";
import { columns, indent, oneLine, plural, printable } from "../format.ts";

type Listing = OutputOf<typeof operations.dlqList>;
type Letter = Listing["letters"][number];

const ROUTE = new Argument("<route>", "the route's name");
const IDS = new Argument("[id...]", "ids from `mqb dlq list`");
const FILTERS = [
  new Option("--search <text>", "only the letters with this text in their payload, metadata, error or id"),
  new Option("--reason <reason>", "only the letters with this reason"),
  new Option("--cause <id>", "only the letters with this cause, from `mqb dlq list`"),
  new Option("--until <time>", "only the letters that failed at or before this time, such as 2026-01-31T12:00:00Z"),
];
const PEEK = new Option("--peek", "read a RabbitMQ or SQS queue, whose messages stay in it but count as received");
const DEFAULT_LIMIT = 20;

interface Filters {
  readonly search?: string;
  readonly reason?: string;
  readonly cause?: string;
  readonly until?: string;
}

export const dlqList = defineCommand<
  Filters & { readonly limit?: number; readonly after?: string; readonly peek?: true }
>({
  name: "dlq list",
  summary: "List and search the dead letters of a route, and count them by cause",
  description: "The oldest letters are first. Nothing is consumed, and the route may be running.",
  arguments: [ROUTE],
  options: [
    ...CONFIG_OPTIONS,
    ...FILTERS,
    integerOption("--limit <n>", `the number of letters to show (default: ${DEFAULT_LIMIT})`, 0, 10_000),
    new Option("--after <cursor>", "continue after a previous page"),
    PEEK,
    JSON_OPTION,
  ],
  examples: ["mqb dlq list orders", "mqb dlq list orders --search A-1042", "mqb dlq list orders --limit 1000 --json"],
  async run({ args: [route = ""], options, host, output, runtime }) {
    const { limit = DEFAULT_LIMIT, after, peek } = options;
    const input = { route, limit, after, ...filtersOf(options) };
    const listing = await host.execute(peek ? operations.dlqPeek : operations.dlqList, input, { signal: runtime.stop });
    output.print(listing, renderListing);
  },
});

export const dlqShow = defineCommand<{ readonly peek?: true }>({
  name: "dlq show",
  summary: "Show a dead letter with its error, metadata and payload",
  arguments: [ROUTE, new Argument("<id>", "an id from `mqb dlq list`")],
  options: [...CONFIG_OPTIONS, PEEK, JSON_OPTION],
  examples: ["mqb dlq show orders 3f9c2a7e51b0d846"],
  async run({ args: [route = "", id = ""], options: { peek }, host, output, runtime }) {
    const operation = peek ? operations.dlqPeek : operations.dlqList;
    const { letters } = await host.execute(operation, { route, ids: [id] }, { signal: runtime.stop });
    if (!letters[0]) throw hostErrors.NO_DEAD_LETTER({ route, ids: [id] });
    output.print(letters[0], renderLetter);
  },
});

export const dlqReplay = defineCommand<
  Filters & { readonly to?: string; readonly all?: true; readonly force?: true; readonly payloadFile?: string }
>({
  name: "dlq replay",
  summary: "Send dead letters on from where they have failed",
  description:
    "A dead letter passes the step, handler or target that rejected it, and everything after that. It is not replayed if the steps that it has already passed have changed, or if a remaining step can run only as messages are read. Once the target has accepted it, it is not listed or replayed again. A target that replaces records by key gets a letter only if its key is new. Letters that fail again or could overwrite a newer record remain, and the exit code is then 1.",
  arguments: [ROUTE, IDS],
  options: [
    ...CONFIG_OPTIONS,
    ...FILTERS,
    new Option("--all", "replay every letter"),
    new Option("--force", "also replay the letters that could overwrite a newer record with the same key"),
    new Option("--payload-file <path>", "send the content of this file instead of the payload of the one letter"),
    new Option(
      "--to <path>",
      "the config path of the dlq whose output receives the letters, if their branch has changed",
    ),
    JSON_OPTION,
  ],
  examples: [
    "mqb dlq replay orders --all",
    "mqb dlq replay orders --search A-1042",
    "mqb dlq replay orders 3f9c2a7e51b0d846 --payload-file corrected.json",
  ],
  async run({ args: [route = "", ...ids], options, host, output, runtime }) {
    const { to, force, payloadFile } = options;
    const input = { route, to, force, ...selectionOf(ids, options) };
    const edit = payloadFile !== undefined && (await readPayload(resolve(runtime.cwd, payloadFile)));
    const result = await host.execute(operations.dlqReplay, { ...input, ...edit }, { signal: runtime.stop });
    output.print(result, ({ replayed, filtered, failed, held, errors }) => [
      `replayed ${plural(replayed, "dead letter")}` +
        (filtered > 0 ? `, of which a step discarded ${filtered}` : "") +
        (failed > held ? `; ${failed - held} failed again` : "") +
        (held > 0 ? `; ${held} could overwrite a newer record` : ""),
      ...indent(errors.map(({ id, error }) => `${id}: ${oneLine(error)}`)),
      ...(held > 0
        ? ["compare each such letter with the stored record, and then discard it, or replay it with --force"]
        : []),
    ]);
    if (result.missing.length > 0) throw hostErrors.NO_DEAD_LETTER({ route, ids: result.missing });
    return result.failed > 0 ? EXIT.failed : EXIT.ok;
  },
});

export const dlqDiscard = defineCommand<Filters & { readonly all?: true; readonly yes?: true }>({
  name: "dlq discard",
  summary: "Remove dead letters without sending them",
  description: "They are not listed or replayed again. To see what a filter selects, pass it to mqb dlq list first.",
  arguments: [ROUTE, IDS],
  options: [
    ...CONFIG_OPTIONS,
    ...FILTERS,
    new Option("--all", "discard every letter"),
    new Option("--yes", "required unless the letters are selected by their ids"),
    JSON_OPTION,
  ],
  examples: ["mqb dlq discard orders 3f9c2a7e51b0d846", "mqb dlq discard orders --until 2026-01-31T12:00:00Z --yes"],
  async run({ args: [route = "", ...ids], options, host, output, runtime }) {
    const input = { route, all: ids.length === 0, ...selectionOf(ids, options) };
    if (input.all && !options.yes)
      throw cliErrors.USAGE({
        message: "discarding cannot be undone; pass --yes to discard every letter that matches",
      });
    const result = await host.execute(operations.dlqDiscard, input, { signal: runtime.stop });
    output.print(result, ({ discarded }) => [`discarded ${plural(discarded, "dead letter")}`]);
    if (result.missing.length > 0) throw hostErrors.NO_DEAD_LETTER({ route, ids: result.missing });
  },
});

function filtersOf({ search, reason, cause, until }: Filters) {
  return { search, reason, cause, until };
}

function selectionOf(ids: string[], options: Filters & { readonly all?: true }) {
  const filters = filtersOf(options);
  if ((options.all ?? false) === (ids.length > 0 || Object.values(filters).some((value) => value !== undefined)))
    throw cliErrors.USAGE({
      message: "select the letters either with ids or a filter such as --search, or with --all",
    });
  return { ...filters, ids: ids.length > 0 ? ids : undefined };
}

async function readPayload(path: string) {
  const payload = await readFile(path, "base64").catch((error: Error) => {
    throw cliErrors.USAGE({ message: `--payload-file: ${error.message}` });
  });
  return { payload, encoding: "base64" } as const;
}

function renderListing({ letters, reasons, total, next, truncated }: Listing): string[] {
  if (total === 0) return ["no dead letters"];
  const groups = reasons.flatMap(({ reason, count, causes }) => {
    const others = causes.reduce((rest, cause) => rest - cause.count, count);
    const name = oneLine(reason, 40);
    return [
      ...causes.map((cause) => [String(cause.count), name, cause.id, oneLine(cause.pattern)]),
      ...(others > 0 ? [[String(others), name, "-", "various"]] : []),
    ];
  });
  const rows = letters.map(({ id, failed_at = "-", cause, payload, encoding }) => [
    id,
    failed_at.replace(/\.\d+Z$/, "Z"),
    cause,
    oneLine(encoding === "base64" ? `base64:${payload}` : payload, 70),
  ]);
  const more = next === undefined ? "use --limit for more" : `for more, add --after ${next}`;
  return [
    ...columns([["COUNT", "REASON", "CAUSE", "ERROR"], ...groups]),
    ...(rows.length > 0 ? ["", ...columns([["ID", "FAILED", "CAUSE", "PAYLOAD"], ...rows])] : []),
    ...(truncated ? ["", `showing ${letters.length} of ${plural(total, "dead letter")}; ${more}`] : []),
  ];
}

function renderLetter(letter: Letter): string[] {
  const { id, message_id, reason, error, attempts, position, failed_at, metadata, payload, encoding, size } = letter;
  const details = {
    id,
    "message id": message_id,
    failed: failed_at,
    step: letter.step,
    reason,
    error,
    attempts,
    position,
  };
  const table = (values: Record<string, string | number | undefined>): string[] =>
    columns(
      Object.entries(values).flatMap(([name, value]) =>
        value === undefined ? [] : [[`${oneLine(name)}:`, oneLine(String(value))]],
      ),
    );
  const notes = [plural(size, "byte"), encoding === "base64" && "base64", letter.truncated && "truncated"];
  return [
    ...table(details),
    ...(Object.keys(metadata).length > 0 ? ["metadata:", ...indent(table(metadata))] : []),
    `payload (${notes.filter(Boolean).join(", ")}):`,
    ...indent(printable(payload).split("\n")),
  ];
}
