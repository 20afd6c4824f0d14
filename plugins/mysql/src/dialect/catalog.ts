import type { Catalog } from "@mqb/sql/unstable";

export const catalog: Catalog = {
  tables: `SELECT TABLE_SCHEMA, TABLE_NAME, IF(TABLE_TYPE = 'BASE TABLE', '', 'a mirror skips system-versioned tables')
    FROM information_schema.TABLES
    WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') AND TABLE_SCHEMA NOT IN ('mysql', 'sys', 'performance_schema')`,
  nameSettings: "SELECT DATABASE(), @@GLOBAL.lower_case_table_names",
};
