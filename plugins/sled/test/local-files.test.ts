import { testLocalFiles } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";

const sled = { path: "db", tree: "t" };

testLocalFiles({ describe, it }, { plugin, output: { sled }, input: { sled: { ...sled, delete_after_read: true } } });
