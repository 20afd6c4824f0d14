import { errors as commonErrors, isMqbError, type MqbError } from "@mqb/sdk";
import { rejectedStatement, sqlErrors, unavailable } from "@mqb/sql/unstable";
import { errors } from "../errors.ts";
import { isSqlState, redactServerError, type ServerErrorFields } from "./redact.ts";

/** The server is unreachable or shutting down: https://www.postgresql.org/docs/current/errcodes-appendix.html */
const LOST = /^(?:08|57P0[1-5]|53300)/;
/** Authentication failed, or the database does not exist. */
const ACCESS = /^(?:28|3D000)/;
/** The driver's error when the server requires a password and none is set. */
const NO_PASSWORD = /^SASL: .*client password must be/;
/** A duplicate or missing prepared statement, which no row causes. */
const SESSION_MISMATCH = /^(?:42P05|26000)$/;
const NO_OPTIONS = /^unsupported (?:options )?startup parameter/;
/** Cardinality, data, constraint and check option violations, and RAISE EXCEPTION or ASSERT in a trigger. */
const INVALID_ROW = /^(?:21|22|23|27|44|54001|P000[14])/;
/** A valid row would fail too: privileges, missing objects, a read-only node, exhausted resources, corruption. */
const ENVIRONMENT = /^(?:0[ALP]|2200H|25|3F|42|53|54|55(?!P03|006)|58|F0|HV|XX00[12])/;
/** Deadlocks, serialization failures, lock and statement timeouts, and internal errors. */
const BUSY = /^(?:40|55|57|72|XX)/;

/** Converts a driver error to an mqb error. */
export function classify(error: unknown, target: string): MqbError {
  if (isMqbError(error)) return error;
  const { reason, cause } = redactError(error);
  const failure = { target, reason };
  const options = { cause };
  const { code } = error as { readonly code?: unknown };
  if (NO_PASSWORD.test(reason)) return sqlErrors.ACCESS_DENIED({ target, reason: "a password is required" }, options);
  if (SESSION_MISMATCH.test(String(code)) || NO_OPTIONS.test(reason)) return errors.POOLER(failure, options);
  if (!isSqlState(code) || LOST.test(code)) return unavailable(failure, cause);
  if (ACCESS.test(code)) return sqlErrors.ACCESS_DENIED(failure, options);
  const serverError = error as ServerErrorFields;
  // A missing partition is reported as a check violation.
  if (serverError.routine === "ExecFindPartition") return sqlErrors.ENVIRONMENT(failure, options);
  if (serverError.routine === "check_enable_rls") return errors.ROW_SECURITY(failure, options);
  if (isInvalidValue(serverError)) return rejectedStatement(failure, options);
  if (ENVIRONMENT.test(code)) return sqlErrors.ENVIRONMENT(failure, options);
  if (INVALID_ROW.test(code)) return rejectedStatement(failure, options);
  if (BUSY.test(code)) return commonErrors.THROTTLED(failure, options);
  // A trigger can raise any code for one row. As an outage, that would be retried without end.
  return commonErrors.REQUEST_FAILED(failure, options);
}

/** Detects errors that one value caused although their SQLSTATE class usually describes the environment. */
function isInvalidValue({ code, position, internalQuery, routine, where }: ServerErrorFields): boolean {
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
 * Returns a reason and a cause that contain no row values. The original error is not safe as a cause, because causes
 * are logged.
 */
export function redactError(error: unknown): { readonly reason: string; readonly cause: unknown } {
  const { code, message } = error as { readonly code?: unknown; readonly message?: unknown };
  if (!isSqlState(code)) return { reason: typeof message === "string" ? message : String(error), cause: error };
  const reason = redactServerError(error as ServerErrorFields);
  return { reason, cause: Object.assign(new Error(reason), { code, routine: (error as ServerErrorFields).routine }) };
}
