import { consumeOf } from "@mqb/cdc";
import { checkTls } from "@mqb/net";
import type { CheckContext, Diagnostic, MqbError } from "@mqb/sdk";
import { optionError, splitTableList, sqlErrors, TablePatterns } from "@mqb/sql";
import { parseAddress } from "../client/url.ts";
import { errors } from "../errors.ts";
import type { CdcConfig } from "./config.ts";

/** Finds invalid combinations of options, and options that have no effect. */
export function checkCdc(config: CdcConfig, _context: Pick<CheckContext, "side">): Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  const reject = (field: string, error: MqbError): void => void diagnostics.push(optionError(field, error));
  const note = (field: string, message: string): void => {
    diagnostics.push({ level: "note", path: [field], code: "MQB_MYSQL_UNUSED", message, hint: "remove it" });
  };
  const invalidUrl = urlProblem(config);
  if (invalidUrl !== undefined) reject("url", sqlErrors.INVALID_OPTION({ field: "url", reason: invalidUrl }));
  diagnostics.push(...checkTls(config.tls ?? undefined, ["tls"], "client"));
  const invalidTables = TablePatterns.validate(config.tables ?? ["*"]);
  if (invalidTables !== undefined)
    reject("tables", sqlErrors.INVALID_OPTION({ field: "tables", reason: invalidTables }));

  const consume = consumeOf(config);
  const unused: (keyof CdcConfig)[] = consume === "mirror" ? [] : ["refresh_interval_ms"];
  if (consume === "snapshot") unused.push("server_id", "heartbeat_ms", "split_key_change");
  for (const field of unused) if (config[field]) note(field, `\`${field}\` has no effect with consume: ${consume}`);
  if (consume !== "snapshot") {
    for (const field of ["cursor_id", "checkpoint_store"] as const)
      if (config[field] == null) reject(field, errors.STORE_REQUIRED({ field }));
  } else if ((config.cursor_id == null) !== (config.checkpoint_store == null))
    note(
      config.cursor_id == null ? "checkpoint_store" : "cursor_id",
      "`cursor_id` and `checkpoint_store` have no effect without each other",
    );
  return diagnostics;
}

function urlProblem({ url, tables }: CdcConfig): string | undefined {
  const address = parseAddress(url);
  if (typeof address === "string") return address;
  if (!/^(?:mysql|mariadb):/i.test(url)) return "it must start with mysql:// or mariadb://";
  const needsDatabase = !splitTableList(tables ?? "*").every((table) => table.includes("."));
  return needsDatabase && address.database === undefined ? "neither it nor tables names a database" : undefined;
}
