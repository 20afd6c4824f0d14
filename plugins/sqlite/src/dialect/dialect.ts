import { type Dialect, STANDARD_DUE_DIALECT, STANDARD_ROW_LOCKS } from "@mqb/sql/unstable";
import { catalog } from "./catalog.ts";
import { listForeignKeys, listReferences } from "./foreign-keys.ts";

export const dialect: Dialect = {
  name: "sqlite",
  defaultSchema: "main",
  tableCase: "insensitive",
  ignoresTypes: true,
  rejections: {
    duplicate: /UNIQUE constraint failed/,
    missingValue: /NOT NULL constraint failed: \w+\.(\w+)/,
    violatesNotNull(text, column) {
      const rest = /NOT NULL constraint failed: [^.]+\.(.*)/.exec(text)?.[1];
      return rest?.startsWith(column) === true && !/^\w/.test(rest.slice(column.length));
    },
  },
  positionLocks: STANDARD_ROW_LOCKS,
  dueRows: STANDARD_DUE_DIALECT,
  listForeignKeys,
  listReferences,
  catalog,
};
