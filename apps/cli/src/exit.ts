import { configErrors } from "@mqb/config";
import { codeOf } from "@mqb/core/plugin";
import { hintOf, hostErrors, type Problem } from "@mqb/host";

export const EXIT = {
  ok: 0,
  failed: 1,
  usage: 2,
  pluginsMissing: 3,
  unreachable: 4,
  warnings: 5,
  interrupted: 130,
  terminated: 143,
} as const;

export const EXIT_MEANINGS: Readonly<Record<keyof typeof EXIT, string>> = {
  ok: "success, a graceful stop, or the reader closed standard output",
  failed:
    "invalid configuration or URI, a failed route or copy, dropped messages, messages abandoned at the shutdown timeout, a failed test or replay, or differences found by `mqb verify`",
  usage: "invalid arguments",
  pluginsMissing: "the only problem is a plugin that is not installed",
  unreachable: "a probe of `mqb doctor` failed",
  warnings: "`mqb check --strict` found warnings",
  interrupted: "ended immediately by a second SIGINT",
  terminated: "ended immediately by a second SIGTERM",
};

export function exitCodeFor(problems: readonly Problem[], strict = false): number {
  const errors = problems.filter(({ level }) => level === "error");
  if (errors.length > 0) return errors.every((error) => error.missing_plugin) ? EXIT.pluginsMissing : EXIT.failed;
  return strict && problems.some(({ level }) => level === "warning") ? EXIT.warnings : EXIT.ok;
}

const UNKNOWN_COMPONENT: readonly unknown[] = [
  configErrors.URI_SCHEME.code,
  configErrors.URI_MIDDLEWARE.code,
  hostErrors.FILTER_MISSING.code,
  hostErrors.PLUGIN_MISSING.code,
  hostErrors.PLUGIN_UNKNOWN.code,
];

/** Whether installing a package solves an error. The same codes also report misspelled names. */
export function needsPlugin(error: unknown): boolean {
  return UNKNOWN_COMPONENT.includes(codeOf(error)) && hintOf(error)?.startsWith("install ") === true;
}
