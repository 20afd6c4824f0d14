/**
 * Adds a SQL database to mqb. Start at {@link defineSqlDriver}.
 * @module
 */

export type { SqlxOptions } from "./options/config.ts";
export { defineSqlDriver } from "./driver/define.ts";
export type {
  DriverColumn,
  DriverConnection,
  DriverDefinition,
  DriverSettings,
  DriverTable,
  TextRow,
  Upsert,
} from "./driver/definition.ts";
