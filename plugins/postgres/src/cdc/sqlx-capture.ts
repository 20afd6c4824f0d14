import type { Diagnostic } from "@mqb/sdk";
import { type ChangeCapture, type ChangeSettings, invalidConfig } from "@mqb/sql/unstable";
import { openBacklog } from "./backlog.ts";
import { checkpointCdc } from "./checkpoint.ts";
import { type CdcConfig, cdcSchema } from "./config.ts";
import { checkCdc } from "./endpoint.ts";
import { openCdc, pinCdc } from "./open/open.ts";
import { probeCdc } from "./probe.ts";

/** Implements an `sqlx` input with `publication` through `postgres_cdc`. */
export const changeCapture: ChangeCapture = {
  check(settings) {
    const parsed = cdcSchema.safeParse(toCdcOptions(settings));
    if (parsed.success) return checkCdc(parsed.data).map((diagnostic) => toSqlxDiagnostic(diagnostic));
    return parsed.error.issues.map(({ path, message: reason }) => {
      const [field = ""] = path.map(String);
      const { code, message } = invalidConfig(`${field}: ${reason}`);
      return toSqlxDiagnostic({ level: "error", path: [field], code, message });
    });
  },
  open: async (settings, context) => openCdc(configOf(settings), context, settings.table),
  openBacklog: async (settings, context) => openBacklog(configOf(settings), context),
  pin: async (settings, context) => pinCdc(configOf(settings), context),
  checkpoint: (settings, context) => checkpointCdc(configOf(settings), context),
  probe: async (settings, context) => probeCdc(configOf(settings), context),
};

function configOf(settings: ChangeSettings): CdcConfig {
  return cdcSchema.parse(toCdcOptions(settings));
}

function toCdcOptions(settings: ChangeSettings): Readonly<Record<string, unknown>> {
  const { publication, table, slotName, createPublication, sourceMetadata, tls } = settings;
  return {
    url: withLogin(settings),
    publication,
    ...(slotName === undefined ? {} : { slot_name: slotName }),
    ...(createPublication ? { create_publication: true, publication_tables: [table] } : {}),
    source_metadata: sourceMetadata,
    response_timeout_ms: settings.responseTimeoutMs,
    ...settings.values,
    ...(tls === undefined ? {} : { tls }),
  };
}

/** The `username` and `password` options override those of the URL. */
function withLogin({ url, username, password }: ChangeSettings): string {
  const login = Object.entries({ user: username, password }).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}=${encodeURIComponent(value)}`,
  );
  if (login.length === 0) return url;
  const [head, query = ""] = url.split(/\?(.*)/s);
  const others = query
    .split("&")
    .filter((item) => item && !login.some((override) => override.startsWith(`${item.split("=")[0]}=`)));
  return `${head}?${[...others, ...login].join("&")}`;
}

/** `publication_tables` is called `table` in `sqlx`. */
function toSqlxDiagnostic(diagnostic: Diagnostic): Diagnostic {
  const [field, ...rest] = diagnostic.path ?? [];
  return field === "publication_tables" ? { ...diagnostic, path: ["table", ...rest] } : diagnostic;
}
