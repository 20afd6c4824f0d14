import type { Redactor } from "@mqb/config";
import { codeOf, defineErrors, describeError, errorRow, isMqbError } from "@mqb/core/plugin";

const MAX_CAUSES = 16;

/** An error followed by its causes. */
export function errorChain(error: unknown): unknown[] {
  const chain: unknown[] = [];
  for (let link = error; link !== undefined && link !== null && chain.length < MAX_CAUSES; ) {
    chain.push(link);
    link = (link as { cause?: unknown }).cause;
  }
  return chain;
}

/** The first hint of an error or its causes. */
export function hintOf(error: unknown): string | undefined {
  return errorChain(error).flatMap((link) => (isMqbError(link) ? (link.hint ?? []) : []))[0];
}

/** An error as redacted, serializable data. */
export interface ErrorReport {
  readonly code: string | null;
  readonly message: string;
  readonly hint?: string;
}

export function reportError(error: unknown, redactor: Redactor): ErrorReport {
  const hint = hintOf(error);
  const message = redactor.text(describeError(error));
  return { code: codeOf(error) ?? null, message, ...(hint === undefined ? {} : { hint: redactor.text(hint) }) };
}

/** The message of a file system error without the system call and the path. */
export function systemReason(error: unknown): string {
  return (error as Error).message.replace(/, \w+ '.*'$/s, "");
}

function list(lines: readonly string[]): string {
  return lines.map((line) => `\n  ${line}`).join("");
}

export const hostErrors = defineErrors("MQB_HOST", {
  INVALID_INPUT: errorRow<{ message: string }>({ kind: "config", message: (p) => p.message }),
  FILTERED_MIRROR: errorRow<{ step: string }>({
    kind: "config",
    message: (p) => `verify compares whole tables, so the rows that "${p.step}" omits would count as missing`,
    hint: "to check a filtered mirror, copy the matching rows into another database with consume=snapshot, and verify against that",
  }),
  BAD_VARIABLE: errorRow<{ name: string; value: string; expected: string }>({
    kind: "config",
    message: (p) => `invalid value "${p.value}" for ${p.name}: expected ${p.expected}`,
  }),
  CANNOT_WRITE: errorRow<{ path: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot write ${p.path}: ${p.reason}`,
  }),

  CONFIG_INVALID: errorRow<{ source: string; problems: readonly string[] }>({
    kind: "config",
    message: (p) =>
      `${p.source} is not valid (${p.problems.length} problem${p.problems.length === 1 ? "" : "s"})${list(p.problems)}`,
  }),
  CONFIG_MODULE: errorRow<{ path: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot load a configuration from ${p.path}: ${p.reason}`,
    hint: "export default defineConfig({ routes: { … } }), with defineConfig from @mqb/core",
  }),
  HANDLER_IMPORT: errorRow<{ file: string }>({
    kind: "config",
    message: (p) => `cannot import the handler ${p.file}`,
    hint: "a relative path starts at the working directory",
  }),
  HANDLER_EXPORT: errorRow<{ file: string; name: string; problem: string }>({
    kind: "config",
    message: (p) => `the export "${p.name}" of the handler ${p.file} ${p.problem}`,
  }),
  SECRET_FILE: errorRow<{ file: string; field: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot read the file "${p.file}", which ${p.field} refers to: ${p.reason}`,
    hint: "write the secret into that file; a relative path starts at the working directory",
  }),
  NO_ROUTE: errorRow<{ route: string; source: string; hint: string }>({
    kind: "config",
    message: (p) => `${p.source} has no enabled route "${p.route}"`,
    hint: (p) => p.hint,
  }),
  DEAD_LETTERS_UNREADABLE: errorRow<{ route: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot read the dead letters of route ${p.route}: ${p.reason}`,
    hint: "use an endpoint that retains messages, such as a file with the default format, or move them with mqb copy",
  }),
  DEAD_LETTERS_NEED_PEEK: errorRow<{ route: string; effect: string }>({
    kind: "config",
    message: (p) => `listing the dead letters of route ${p.route} has a side effect: ${p.effect}`,
    hint: "no letter is lost; to accept that, pass --peek or call dlq_peek, or in a program set peek: true",
  }),
  DEAD_LETTERS_BUSY: errorRow<{ route: string; holder: string }>({
    kind: "config",
    message: (p) => `the dead letters of route ${p.route} are in use by ${p.holder}`,
    hint: "try again when that operation has ended",
  }),
  NO_DEAD_LETTER: errorRow<{ route: string; ids: readonly string[] }>({
    kind: "config",
    message: (p) => `route ${p.route} has no dead letter ${p.ids.join(", ")}`,
    hint: (p) => `it may have been replayed or discarded; see mqb dlq list ${p.route}`,
  }),
  CANNOT_REPLAY: errorRow<{ route: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot replay the dead letters of route ${p.route}: ${p.reason}`,
  }),
  INVALID_TESTS: errorRow<{ source: string; problems: readonly string[] }>({
    kind: "config",
    message: (p) => `${p.source} is not valid${list(p.problems)}`,
    hint: "expected `tests:` with a list of `{ name, input: [{ payload }], output: [{ payload }] }`",
  }),
  SOCKET_FOLDER: errorRow<{ reason: string }>({
    kind: "config",
    message: (p) => `cannot look for running processes: ${p.reason}`,
  }),
  PROCESS_GONE: errorRow<{ pid: number }>({ kind: "connection", message: (p) => `process ${p.pid} has exited` }),

  COPY_ROUTE: errorRow<{ problems: readonly string[] }>({
    kind: "config",
    message: (p) => `the copy cannot start: ${p.problems.join("\n  ")}`,
  }),
  TARGET_EXISTS: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `${p.path} already exists and is not empty`,
    hint: "pass --overwrite to replace it, or --append to add to it",
  }),
  SOURCE_HAS_ENVELOPES: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `${p.path} contains message envelopes (id, payload and metadata), not plain records`,
    hint: (p) =>
      `read the messages with "file:${p.path}" and --drain, or the lines unchanged with "${p.path}?format=raw"`,
  }),
  FILTER_MISSING: errorRow<Record<string, never>>({
    kind: "config",
    message: () => "--filter requires the expression language, which is not installed",
    hint: "install @mqb/expression",
  }),
  FILTER_INVALID: errorRow<{ expression: string }>({
    kind: "config",
    message: (p) => `invalid filter expression "${p.expression}"`,
  }),
  COPY_DROPPED: errorRow<{ rows: string; causes: readonly string[]; hint: string | undefined }>({
    kind: "permanent",
    message: (p) => `copy did not deliver every row it read (${p.rows})${list(p.causes)}`,
    hint: (p) => p.hint,
  }),
  COPY_STOPPED: errorRow<{ cause: string; notes: readonly string[]; hint: string | undefined }>({
    kind: "permanent",
    message: (p) => `copy ${p.cause}.${list(p.notes)}`,
    hint: (p) => p.hint,
  }),
  COPY_OUTPUT_CLOSED: errorRow<{ rows: string; effect: string }>({
    kind: "permanent",
    message: (p) =>
      `standard output was closed after ${p.rows}, which its reader may not all have read; this copy ${p.effect}`,
    hint: "to take only the first messages, use --limit N instead of `head`; to look at them, add --peek",
  }),
  COPY_FLAG: errorRow<{ flag: string; source: string; reason: string }>({
    kind: "config",
    message: (p) => `${p.flag} is not possible with this ${p.source} source: ${p.reason}`,
  }),
  COPY_CONSUMES: errorRow<{ effect: string; canPeek: boolean }>({
    kind: "config",
    message: (p) => `this copy ${p.effect}, and standard output does not store them`,
    hint: (p) =>
      `${p.canPeek ? "pass --peek to leave them in place" : "copy to a file"}, or pass --consume to remove them`,
  }),

  PROTECTED_PATH: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `${p.path} must not be written, because mqb could load it as code or configuration`,
    hint: "write to another name or directory",
  }),
  FOLDER_NOT_WRITABLE: errorRow<{ path: string; folder: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot create ${p.path}, because the folder ${p.folder} ${p.reason}`,
    hint: "the route needs a writable folder for its files; with the Helm chart, set `persistence.size` to get a volume at /data",
  }),
  NO_CHECKPOINT: errorRow<{ source: string; owner: string }>({
    kind: "config",
    message: (p) => `${p.owner} has no checkpoint: its source is \`${p.source}\``,
    hint: "a file stores one with mode: group_subscribe, a table with cursor_column; a broker keeps the position of a group itself, so use its tools",
  }),
  CHECKPOINT_HAS_TOTALS: errorRow<{ route: string; step: string; store: string }>({
    kind: "config",
    message: (p) =>
      `"${p.step}" of route ${p.route} would add the messages that are read again to its totals in ${p.store}`,
    hint: "drop that table first, and then use --force",
  }),
  CHECKPOINT_IN_USE: errorRow<{ route: string; pid: number }>({
    kind: "config",
    message: (p) => `route ${p.route} is running in process ${p.pid}, which would overwrite the checkpoint`,
    hint: "stop it first, or use --force",
  }),
  STATUS_FOLDER: errorRow<{ reason: string }>({
    kind: "permanent",
    message: (p) => `cannot list running processes: ${p.reason}`,
    hint: "set XDG_RUNTIME_DIR or TMPDIR to a directory that you own",
  }),

  METRICS_ADDRESS: errorRow<{ address: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot serve metrics: ${p.address} ${p.reason}`,
    hint: "choose another address, or pass --no-metrics",
  }),
  RELOAD_REJECTED: errorRow<{ reason: string; hint: string }>({
    kind: "config",
    message: (p) => p.reason,
    hint: (p) => p.hint,
  }),
  NOT_RUNNING: errorRow<{ what: string }>({ kind: "config", message: (p) => `${p.what} is not running` }),
  NONE_STARTED: errorRow<{ count: number; reasons: readonly string[] }>({
    kind: "config",
    message: (p) =>
      `${p.count === 1 ? "the only enabled route could not" : `none of the ${p.count} enabled routes could`} be started${list(p.reasons)}`,
  }),
  ROUTES_FAILED: errorRow<{ reasons: readonly string[] }>({
    kind: "permanent",
    message: (p) => `not every route succeeded${list(p.reasons)}`,
  }),
  ABANDONED: errorRow<{ reasons: readonly string[] }>({
    kind: "permanent",
    message: (p) => `the shutdown timeout expired before the target confirmed every message${list(p.reasons)}`,
    hint: "raise --shutdown-timeout or MQB_SHUTDOWN_TIMEOUT; a source that can redeliver repeats these messages",
  }),
  STOP_TIMEOUT: errorRow<{ seconds: number }>({
    kind: "permanent",
    message: (p) => `the routes did not stop within ${p.seconds} s and were abandoned`,
  }),

  COMMAND_MISSING: errorRow<{ command: string; plugin: string }>({
    kind: "config",
    message: (p) => `mqb ${p.command} needs a package that is not installed`,
    hint: (p) => `install ${p.plugin}`,
  }),
  PLUGIN_MISSING: errorRow<{ plugin: string; from: string }>({
    kind: "config",
    message: (p) => `the plugin ${p.plugin} is not installed (searched from ${p.from})`,
    hint: (p) => (/^[./\\]|^file:/.test(p.plugin) ? "check the path" : `install ${p.plugin}`),
  }),
  PLUGIN_UNKNOWN: errorRow<{ name: string; hint: string; installable: boolean }>({
    kind: "config",
    message: (p) =>
      p.installable ? `the plugin that provides "${p.name}" is not installed` : `no plugin provides "${p.name}"`,
    hint: (p) => p.hint,
  }),
  PLUGIN_SCHEMA: errorRow<{ plugin: string; path: string }>({
    kind: "config",
    message: (p) => `the plugin ${p.plugin} has no readable schema at ${p.path}`,
    hint: "reinstall the plugin, or report this to its author",
  }),
  PLUGIN_NATIVE: errorRow<{ plugin: string }>({
    kind: "config",
    message: (p) => `the plugin ${p.plugin} is a native library of mq-bridge, which mqb cannot load`,
    hint: "use an npm package or the path of a JavaScript module",
  }),
  PLUGIN_LOAD: errorRow<{ plugin: string }>({
    kind: "config",
    message: (p) => `the plugin ${p.plugin} could not be loaded`,
  }),
  PLUGIN_MANIFEST: errorRow<{ plugin: string; what: string; name: string }>({
    kind: "config",
    message: (p) => `the manifest of ${p.plugin} lists the ${p.what} "${p.name}", but the plugin does not provide it`,
    hint: "report this to the plugin's author",
  }),
  PLUGIN_UNDECLARED: errorRow<{ plugin: string; what: string; name: string; list: string }>({
    kind: "config",
    message: (p) => `the plugin ${p.plugin} provides the ${p.what} "${p.name}", but its manifest does not list it`,
    hint: (p) => `add "${p.name}" to "mqb.${p.list}" in the plugin's package.json`,
  }),
});
