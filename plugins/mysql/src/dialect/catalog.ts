import { type Catalog, qualifiedName } from "@mqb/sql/unstable";
import { quoteName } from "../literal.ts";
import { listCounters } from "./counters.ts";
import { readDefinitions } from "./definitions.ts";

export const catalog: Catalog = {
  tables: `SELECT TABLE_SCHEMA, TABLE_NAME, IF(TABLE_TYPE = 'BASE TABLE', '', 'a mirror skips system-versioned tables')
    FROM information_schema.TABLES
    WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') AND TABLE_SCHEMA NOT IN ('mysql', 'sys', 'performance_schema')`,
  nameSettings: "SELECT DATABASE(), @@GLOBAL.lower_case_table_names",
  objects: `
    SELECT 'views', TABLE_NAME FROM information_schema.VIEWS WHERE TABLE_SCHEMA = DATABASE()
    UNION SELECT 'triggers', TRIGGER_NAME FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = DATABASE()
    UNION SELECT 'routines', ROUTINE_NAME FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE()
    UNION SELECT 'events', EVENT_NAME FROM information_schema.EVENTS WHERE EVENT_SCHEMA = DATABASE()`,
  listCounters,
  readDefinitions,
  alterations: {
    addCounter(table, column, sequence) {
      const name = quoteName(column.name);
      const action = sequence
        ? `ALTER ${name} SET DEFAULT nextval(${qualifiedName(sequence, quoteName)})`
        : `MODIFY ${name} ${column.type} NOT NULL AUTO_INCREMENT`;
      return [`ALTER TABLE ${qualifiedName(table, quoteName)} ${action};`];
    },
    redefine: (column, definition) => `MODIFY ${column} ${definition}`,
    enclosesDefaults: true,
  },
};
