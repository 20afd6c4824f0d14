import { file } from "@mqb/file";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";

describe("the store in which a copy keeps the state of a database mirror", () => {
  it.each([
    [{ url: "s3://lake/shop" }, "s3://lake/shop/_mqb/checkpoints"],
    [{ url: "gs://lake" }, "gs://lake/_mqb/checkpoints"],
    [{ url: "s3://lake/a%25/t=${metadata:mqb.change.table}/x" }, "s3://lake/a%25/_mqb/checkpoints"],
    [{ url: "s3://lake/a/", endpoint: "http://h" }, "s3://lake/a/_mqb/checkpoints?endpoint=http%3A%2F%2Fh"],
    [{ url: "abfss://c@a.dfs.core.windows.net/x" }, "abfss://c@a.dfs.core.windows.net/x/_mqb/checkpoints"],
    [{ url: "file:///data/lake" }, "file:/data/lake/_mqb/checkpoints.state"],
  ])("of the objects %j is %s", (config, expected) => {
    expect(plugin.endpoints!["object_store"]!.commands!.stateStore!(config)).toBe(expected);
  });

  it.each([
    ["lake/", "file:lake/_mqb/checkpoints.state"],
    ["${metadata:mqb.change.table}/", "file:_mqb/checkpoints.state"],
    ["rows.jsonl", undefined],
  ])("of the path %s is %s", (path, expected) => {
    expect(file.commands!.stateStore!({ path })).toBe(expected);
  });
});
