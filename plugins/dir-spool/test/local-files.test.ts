import { testLocalFiles } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";

const spool = { dir_spool: { path: "spool" } };

testLocalFiles({ describe, it }, { plugin, output: spool, input: spool });
