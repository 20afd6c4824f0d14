import { isMqbError, type MqbError } from "@mqb/core/plugin";
import { sqlErrors } from "@mqb/sql";
import { errors } from "../errors.ts";
import { isSqlState, type ServerFault, serverWords } from "./server-words.ts";

/** The server goes away, or was never there: https://www.postgresql.org/docs/current/errcodes-appendix.html */
const LOST = /^(?:08|57P0[1-5]|53300)/;
/** Nobody is let in. */
const ACCESS = /^(?:28|3D000)/;
/** What the driver says itself, where the server asks for one. */
const NO_PASSWORD = /^SASL: .*client password must be/;
/** A prepared statement is there twice, or not at all: no fault of a row. */
const OTHER_SESSION = /^(?:42P05|26000)$/;
const NO_OPTIONS = /^unsupported (?:options )?startup parameter/;
/** Cardinality, data, constraint and check option violations. */
const INVALID_ROW = /^(?:21|22|23|27|44|54001)/;
/** A valid row would fail too: privileges, missing objects, a read-only node, exhausted resources, corruption. */
const ENVIRONMENT = /^(?:0[ALP]|2200H|25|3F|42|53|54|55(?!P03|006)|58|F0|HV|XX00[12])/;

/** The mqb error for what the driver throws. */
export function classify(error: unknown, target: string): MqbError {
  if (isMqbError(error)) return error;
  const { reason, cause } = shown(error);
  const of = { target, reason };
  const options = { cause };
  const { code } = error as { readonly code?: unknown };
  if (NO_PASSWORD.test(reason)) return sqlErrors.ACCESS({ target, reason: "it wants a password" }, options);
  if (OTHER_SESSION.test(String(code)) || NO_OPTIONS.test(reason)) return errors.POOLER(of, options);
  if (!isSqlState(code) || LOST.test(code)) return sqlErrors.LOST(of, options);
  if (ACCESS.test(code)) return sqlErrors.ACCESS(of, options);
  const fault = error as ServerFault;
  // A missing partition is reported as a check violation.
  if (fault.routine === "ExecFindPartition") return sqlErrors.ENVIRONMENT(of, options);
  if (isInvalidValue(fault)) return sqlErrors.REFUSED(of, options);
  if (ENVIRONMENT.test(code)) return sqlErrors.ENVIRONMENT(of, options);
  if (INVALID_ROW.test(code)) return sqlErrors.REFUSED(of, options);
  return sqlErrors.BUSY(of, options);
}

/** Detects errors that one value caused although their SQLSTATE class usually describes the environment. */
function isInvalidValue({ code, position, internalQuery, routine, where }: ServerFault): boolean {
  // A size limit, unless the server stopped assigning transaction ids to prevent wraparound.
  if (code === "54000") return !/^GetNew/.test(String(routine));
  if (!/^(?:0A|3F|42(?!501))/.test(code) || position !== undefined || internalQuery !== undefined) return false;
  // Raised by the input function of tsquery, jsonpath, regclass and similar types.
  return (
    /^4260[12]$/.test(code) ||
    /^reg\w+in$/.test(String(routine)) ||
    /^(?:unnamed portal parameter \$|COPY .*, column )/.test(String(where))
  );
}

/**
 * What may be said of it. Whoever tells the whole story tells the cause too, with all that the server has sent along: that is
 * no part of it either.
 */
export function shown(error: unknown): { readonly reason: string; readonly cause: unknown } {
  const { code, message } = error as { readonly code?: unknown; readonly message?: unknown };
  if (!isSqlState(code)) return { reason: typeof message === "string" ? message : String(error), cause: error };
  const reason = serverWords(error as ServerFault);
  return { reason, cause: Object.assign(new Error(reason), { code, routine: (error as ServerFault).routine }) };
}
