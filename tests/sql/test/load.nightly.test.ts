import { describe } from "vitest";
import { definitionSuite } from "./load-definition-suite.ts";
import { loadSuite } from "./load-suite.ts";

describe("a load into MySQL 8.4", () => loadSuite("mysql8"));

describe.each(["postgres", "mariadb", "mysql8", "sqlite"] as const)("a new copy into %s", definitionSuite);
