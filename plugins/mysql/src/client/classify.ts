import { errors as commonErrors, isMqbError, type MqbError } from "@mqb/sdk";
import { rejectedStatement, sqlErrors, unavailable } from "@mqb/sql/unstable";

/** The server is unreachable, full or shutting down: https://mariadb.com/docs/server/reference/error-codes */
const LOST = new Set([1040, 1053, 1079, 1080, 1152, 1158, 1159, 1160, 1161, 1184, 1927, 2006, 2013, 4031]);
/** Authentication failed, or the database does not exist. */
const ACCESS = new Set([1044, 1045, 1046, 1049, 1130, 1251, 1275, 1524, 1698, 1820, 1862, 3118, 3159, 4151]);
/**
 * Errors caused by a row although their SQLSTATE does not show it. A syntax error (1064) is one: statements are
 * validated when the endpoint opens, so only an interpolated literal can cause it later.
 */
const INVALID_ROW = new Set([
  1064, 1118, 1139, 1153, 1242, 1265, 1267, 1270, 1292, 1300, 1301, 1364, 1366, 1369, 1411, 1416, 1441, 1525, 1690,
  1748, 1977, 3140, 3141, 3143, 3156, 3643, 3751, 3752, 3819, 3854, 3988, 4025, 4078, 6136, 6138,
]);
/** Cardinality, data, constraint and check option violations, and signals raised by triggers. */
const INVALID_ROW_STATE = /^(?:21000|22|23|44|45)/;
/** A valid row would fail too: a read-only node, a full disk, exhausted ids, a missing partition, an invalid view. */
const ENVIRONMENT = new Set([
  167, 1021, 1030, 1036, 1047, 1052, 1114, 1194, 1195, 1288, 1290, 1348, 1356, 1393, 1394, 1395, 1442, 1449, 1467, 1471,
  1526, 1665, 1836, 1874, 1906, 3105,
]);
/** Unsupported features, a changed column count, read-only transactions, privileges and missing objects. */
const ENVIRONMENT_STATE = /^(?:0A|21S01|25|42)/;
/** Locks, deadlocks, resource limits and statements that must be prepared again, whatever their SQLSTATE. */
const BUSY = new Set([1020, 1203, 1205, 1213, 1226, 1317, 1461, 1615, 1969, 3024]);
/** A SIGNAL statement, which a trigger may run for one row only. */
const SIGNALS = new Set([1643, 1644]);

interface DriverError {
  readonly errno?: unknown;
  readonly sqlState?: unknown;
  readonly message: string;
}

/** Converts a driver error to an mqb error. */
export function classify(error: unknown, target: string): MqbError {
  if (isMqbError(error)) return error;
  const { errno, sqlState, message } = error as DriverError;
  const reason = withoutValues(message);
  const failure = { target, reason };
  // Causes are logged too, so they must not contain row values.
  const options = { cause: reason === message ? error : Object.assign(new Error(reason), { errno, sqlState }) };
  if (typeof sqlState !== "string" || typeof errno !== "number" || LOST.has(errno))
    return unavailable(failure, options.cause);
  if (ACCESS.has(errno)) return sqlErrors.ACCESS_DENIED(failure, options);
  if (BUSY.has(errno) || sqlState.startsWith("40")) return commonErrors.THROTTLED(failure, options);
  if (INVALID_ROW.has(errno)) return rejectedStatement(failure, options);
  if (ENVIRONMENT.has(errno) || ENVIRONMENT_STATE.test(sqlState)) return sqlErrors.ENVIRONMENT(failure, options);
  if (INVALID_ROW_STATE.test(sqlState)) return rejectedStatement(failure, options);
  if (SIGNALS.has(errno)) return commonErrors.REQUEST_FAILED(failure, options);
  return commonErrors.THROTTLED(failure, options);
}

/** Whether the statement is invalid regardless of its values. */
export function isStatementError(error: unknown): boolean {
  const { errno, sqlState } = error as DriverError;
  return !BUSY.has(errno as number) && typeof sqlState === "string" && /^(?:0A|21|42)/.test(sqlState);
}

/** Masks the quoted value up to the last quote, because quotes within it are not escaped. */
function withoutValues(message: string): string {
  return message
    .replace(/\b(entry) '.*' (for key )/s, "$1 '…' $2")
    .replace(/\b(value:) '.*'((?: for (?:column|function) .*)?)$/s, "$1 '…'$2")
    .replace(/\b(out of range in) '.*'/s, "$1 '…'")
    .replace(/\b(no partition for value) .*/s, "$1 …")
    .replace(/\b(valid vector:|character string:|convert string) '.*'/s, "$1 '…'")
    .replace(/\b(near) '.*'/s, "$1 '…'");
}
