export const LEVELS = ["debug", "info", "warn", "error", "off"] as const;
export type Level = (typeof LEVELS)[number];

/** The minimum log level, with overrides per module. */
export interface LogFilter {
  readonly level: Level;
  /** Keyed by endpoint or middleware name. */
  readonly modules: ReadonlyMap<string, Level>;
}

const NAMES: Readonly<Record<string, Level>> = {
  trace: "debug",
  debug: "debug",
  info: "info",
  warn: "warn",
  warning: "warn",
  error: "error",
  off: "off",
};
/** Module names that mean the whole application, including those of mq-bridge. */
const APP_MODULES = ["mqb", "mq_bridge", "mq_bridge_app"];

/**
 * Parses a level or a list such as `info,kafka=debug`. Only the last segment of a module path
 * (`mq_bridge::endpoints::kafka`) is used. The default level is `info`. Returns undefined for an empty or invalid
 * filter.
 */
export function parseFilter(text: string): LogFilter | undefined {
  const parts = text
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "");
  let level: Level | undefined;
  let appLevel: Level | undefined;
  const modules = new Map<string, Level>();
  for (const part of parts) {
    const equals = part.lastIndexOf("=");
    const parsed =
      NAMES[
        part
          .slice(equals + 1)
          .trim()
          .toLowerCase()
      ];
    if (parsed === undefined) return undefined;
    const module = equals < 0 ? "" : moduleName(part.slice(0, equals));
    if (equals < 0) level = parsed;
    else if (APP_MODULES.includes(module)) appLevel = parsed;
    else modules.set(module, parsed);
  }
  return parts.length === 0 ? undefined : { level: appLevel ?? level ?? "info", modules };
}

/** The level for a module, or the default level. */
export function levelOf(filter: LogFilter, module?: string): Level {
  return (module === undefined ? undefined : filter.modules.get(moduleName(module))) ?? filter.level;
}

/** `mq_bridge::endpoints::dir-spool` -> `dir_spool` */
function moduleName(written: string): string {
  return written.trim().split("::").at(-1)!.replaceAll("-", "_").toLowerCase();
}
