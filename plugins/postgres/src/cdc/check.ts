import { consumeOf } from "@mqb/cdc";
import { checkTls } from "@mqb/net";
import type { CheckContext, Diagnostic, MqbError } from "@mqb/sdk";
import { optionError, sqlErrors, TablePatterns } from "@mqb/sql";
import { parseAddress } from "../client/url.ts";
import { errors } from "../errors.ts";
import type { CdcConfig } from "./config.ts";

/** Finds invalid combinations of options, and options that have no effect. */
export function checkCdc(config: CdcConfig, _context: Pick<CheckContext, "side">): Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  const reject = (field: string, error: MqbError): void => void diagnostics.push(optionError(field, error));
  const invalid = (field: string, reason: string | undefined): void => {
    if (reason !== undefined) reject(field, sqlErrors.INVALID_OPTION({ field, reason }));
  };
  const note = (field: string, code: string, message: string, hint: string): void => {
    diagnostics.push({ level: "note", path: [field], code, message, hint });
  };
  const reason = urlProblem(config.url);
  if (reason !== undefined) reject("url", sqlErrors.INVALID_OPTION({ field: "url", reason }));
  diagnostics.push(...checkTls(config.tls ?? undefined, ["tls"], "client"));

  const consume = consumeOf(config);
  const readsRowsFirst = consume === "capture_all" || consume === "mirror";
  if (config.tables == null) {
    if (config.publication == null) invalid("publication", "set publication, or tables such as public.*");
    if (consume === "mirror") invalid("consume", "mirror requires tables instead of publication");
  } else {
    invalid("tables", TablePatterns.validate(config.tables));
    for (const field of ["publication", "create_publication"] as const)
      if (config[field])
        invalid(field, "it cannot be combined with tables, for which mqb maintains its own publications");
    if (config.slot_name == null && consume !== "snapshot")
      invalid("slot_name", "tables requires a slot name that no other route uses");
  }
  if (config.temporary_slot && readsRowsFirst)
    reject("temporary_slot", errors.TEMPORARY({ setting: `consume: ${consume}` }));
  if (config.temporary_slot && consume === "capture_new" && config.create_slot === false)
    reject("temporary_slot", errors.TEMPORARY({ setting: "create_slot: false" }));
  if (config.publication_tables?.length && !config.create_publication)
    invalid("publication_tables", "it requires create_publication: true");
  for (const table of config.publication_tables ?? [])
    if (!/^[^.]+(?:\.[^.]+)?$/.test(table))
      invalid("publication_tables", `"${table}" is not a table name; use name or schema.name`);

  if (config.cursor_id != null && config.checkpoint_store == null)
    note(
      "cursor_id",
      "MQB_POSTGRES_NO_STORE",
      "`cursor_id` has no effect without `checkpoint_store`: only the slot stores the position",
      "set checkpoint_store, or remove cursor_id",
    );
  if (readsRowsFirst && config.checkpoint_store == null)
    note(
      "consume",
      "MQB_POSTGRES_PROGRESS_NOT_STORED",
      "the snapshot progress is not stored, so every start reads all tables again",
      "set checkpoint_store",
    );
  const unused: (keyof CdcConfig)[] = consume === "mirror" ? [] : ["refresh_interval_ms"];
  if (consume === "snapshot") unused.push("slot_name", "create_slot", "temporary_slot", "status_interval_ms");
  for (const field of unused)
    if (config[field])
      note(field, "MQB_POSTGRES_UNUSED", `\`${field}\` has no effect with consume: ${consume}`, "remove it");
  return diagnostics;
}

function urlProblem(url: string): string | undefined {
  const address = parseAddress(url);
  if (typeof address === "string") return address;
  if (!/^postgres(?:ql)?:/i.test(url)) return "it must start with postgres://";
  return address.username === undefined ? "it has no user; use postgres://user@host:port/database" : undefined;
}
