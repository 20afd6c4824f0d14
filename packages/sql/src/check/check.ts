import { checkTls } from "@mqb/net";
import type { CheckContext, Diagnostic } from "@mqb/sdk";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDriver } from "../contract/driver.ts";
import { driverFor } from "../connection/database.ts";
import { invalidConfig, notImplemented } from "../errors.ts";
import { checkInput } from "./input.ts";
import { inputModeOf, outputModeOf } from "./mode.ts";
import { checkOutput } from "./output.ts";
import { Report } from "./report.ts";

/** Validates the rules that the schema cannot express, without connecting. */
export function check(config: SqlxConfig, context: CheckContext): readonly Diagnostic[] {
  const report = new Report(config);
  report.diagnostics.push(...checkTls(config.tls, ["tls"], "client"));
  const driver = report.attempt("url", () => driverFor(config.url, context.service));
  const reason = driver?.validateUrl(config.url);
  if (reason !== undefined) report.error("url", invalidConfig(`url: ${reason}`));
  if (driver) checkDriverOptions(config, driver, report);

  if (reportMistakenOption(config, context, report)) return report.diagnostics;
  if (context.side === "output") checkOutput(outputModeOf(config, context), config, driver, report, context);
  else checkInput(inputModeOf(config), config, driver, report);
  return report.diagnostics;
}

function checkDriverOptions(config: SqlxConfig, driver: SqlDriver, report: Report): void {
  const { dialect, unused = [], unsupported = [] } = driver;
  for (const option of unused) if (config[option] != null) report.unused(option, dialect.name);
  for (const option of report.enabled(unsupported)) report.error(option, notImplemented(dialect, option));

  // Without a pool, it is the lock timeout, which may be 0.
  if (config.acquire_timeout_ms === 0 && !unused.includes("max_connections"))
    report.needs("acquire_timeout_ms", "more than 0, because it includes the time to connect");
  if (config.timestamps === "rfc3339" && !dialect.formatsValues)
    report.unsupported("timestamps", `${dialect.name} returns values as they were stored`);
}

/** Reports an option that was written in place of a similar one. Further checks would only report the consequences. */
function reportMistakenOption(config: SqlxConfig, { side }: CheckContext, report: Report): boolean {
  if (side === "output" && config.query != null) {
    const hint = "a lookup takes lookup_query, and a target insert_query";
    report.error("query", invalidConfig("query applies only to a source", { hint }));
    return true;
  }

  if (side === "input" && config.schema != null) {
    const hint = "write it before the table: table=SCHEMA.TABLE";
    report.error("schema", invalidConfig("schema is an option of a target", { hint }));
    return true;
  }

  const namesSeveralTables = /^[\w.]*[*,][\w.*,]*$/.test(config.table ?? "");
  if (side === "input" && namesSeveralTables && config.publication == null) {
    const hint = "for a pattern or a list, write tables= in the source's URI";
    report.error("table", invalidConfig("table names a single table", { hint }));
    return true;
  }
  return false;
}
