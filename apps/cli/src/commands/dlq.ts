import { hostErrors, type OutputOf, operations } from "@mqb/host";
import { Argument, Option } from "commander";
import { CONFIG_OPTIONS, defineCommand, integerOption, JSON_OPTION } from "../command.ts";
import { cliErrors } from "../errors.ts";
import { EXIT } from "../exit.ts";
import { columns, indent, oneLine, plural, printable } from "../format.ts";

type Listing = OutputOf<typeof operations.dlqList>;
type Letter = Listing["letters"][number];

const ROUTE = new Argument("<route>", "the route's name");
const REASON = new Option("--reason <reason>", "only the letters with this reason");
const DEFAULT_LIMIT = 20;

export const dlqList = defineCommand<{ readonly limit?: number; readonly reason?: string }>({
  name: "dlq list",
  summary: "List the dead letters of a route, and count them by reason",
  description:
    "Nothing is consumed, and the route may be running. The dead letters must be in a file, a Kafka topic or a Redis stream.",
  arguments: [ROUTE],
  options: [
    ...CONFIG_OPTIONS,
    REASON,
    integerOption("--limit <n>", `the number of letters to show (default: ${DEFAULT_LIMIT})`, 0, 10_000),
    JSON_OPTION,
  ],
  examples: ["mqb dlq list orders", "mqb dlq list orders --limit 1000 --json"],
  async run({ args: [route = ""], options: { limit = DEFAULT_LIMIT, reason }, host, output, runtime }) {
    const listing = await host.execute(operations.dlqList, { route, limit, reason }, { signal: runtime.stop });
    output.print(listing, renderListing);
  },
});

export const dlqShow = defineCommand({
  name: "dlq show",
  summary: "Show a dead letter with its error, metadata and payload",
  arguments: [ROUTE, new Argument("<id>", "an id from `mqb dlq list`")],
  options: [...CONFIG_OPTIONS, JSON_OPTION],
  examples: ["mqb dlq show orders 3f9c2a7e51b0d846"],
  async run({ args: [route = "", id = ""], host, output, runtime }) {
    const { letters } = await host.execute(operations.dlqList, { route, ids: [id] }, { signal: runtime.stop });
    if (!letters[0]) throw hostErrors.NO_DEAD_LETTER({ route, ids: [id] });
    output.print(letters[0], renderLetter);
  },
});

export const dlqReplay = defineCommand<{ readonly to?: string; readonly all?: true; readonly reason?: string }>({
  name: "dlq replay",
  summary: "Send dead letters to the output that rejected them",
  description:
    "A letter passes only through the middlewares that are listed before its dlq. Replayed letters are recorded in a file, topic or stream with the suffix .replayed, and are not listed or replayed again. Letters that fail again remain, and the exit code is then 1.",
  arguments: [ROUTE, new Argument("[id...]", "ids from `mqb dlq list`")],
  options: [
    ...CONFIG_OPTIONS,
    REASON,
    new Option("--all", "replay every letter").conflicts("reason"),
    new Option(
      "--to <path>",
      "the config path of the dlq whose output receives the letters, if their branch has changed",
    ),
    JSON_OPTION,
  ],
  examples: ["mqb dlq replay orders --all", "mqb dlq replay orders 3f9c2a7e51b0d846"],
  async run({ args: [route = "", ...ids], options: { all = false, reason, to }, host, output, runtime }) {
    if (all === (ids.length > 0 || reason !== undefined))
      throw cliErrors.USAGE({ message: "select the letters either with ids or --reason, or with --all" });
    const input = { route, reason, to, ids: ids.length > 0 ? ids : undefined };
    const result = await host.execute(operations.dlqReplay, input, { signal: runtime.stop });
    output.print(result, ({ replayed, failed, errors }) => [
      `replayed ${plural(replayed, "dead letter")}${failed > 0 ? `; ${failed} failed again` : ""}`,
      ...indent(errors.map(({ id, error }) => `${id}: ${oneLine(error)}`)),
    ]);
    if (result.missing.length > 0) throw hostErrors.NO_DEAD_LETTER({ route, ids: result.missing });
    return result.failed > 0 ? EXIT.failed : EXIT.ok;
  },
});

function renderListing({ letters, reasons, truncated }: Listing): string[] {
  const total = reasons.reduce((sum, { count }) => sum + count, 0);
  if (total === 0) return ["no dead letters"];
  const rows = letters.map(({ id, failed_at = "-", error, payload, encoding }) => [
    id,
    failed_at.replace(/\.\d+Z$/, "Z"),
    oneLine(error.replace(/^(?:non-)?retryable error: /, ""), 60),
    oneLine(encoding === "base64" ? `base64:${payload}` : payload, 50),
  ]);
  return [
    ...columns([["COUNT", "REASON"], ...reasons.map(({ count, reason }) => [String(count), oneLine(reason)])]),
    ...(rows.length > 0 ? ["", ...columns([["ID", "FAILED", "ERROR", "PAYLOAD"], ...rows])] : []),
    ...(truncated ? ["", `showing ${letters.length} of ${plural(total, "dead letter")}; use --limit for more`] : []),
  ];
}

function renderLetter(letter: Letter): string[] {
  const { id, message_id, reason, error, attempts, position, failed_at, metadata, payload, encoding, size } = letter;
  const details = { id, "message id": message_id, failed: failed_at, reason, error, attempts, position };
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
