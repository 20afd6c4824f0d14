import { describe, expect, it } from "vitest";
import { byK, results } from "./setup.ts";

describe("numbers of aggregates", () => {
  it("keeps every digit of sums, minimums, maximums and last values", async () => {
    const fields = { su: "sum(v)", mi: "min(v)", ma: "max(v)", la: "last(v)" };
    const values = ["9007199254740993", "0.1", "0.2", '"123456789012345678.9"'];
    const payloads = values.map((v) => `{"k":1,"v":${v}}`);
    expect(await results({ ...byK, fields }, payloads)).toEqual([
      '{"la":9007199254740993.0,"ma":9007199254740993.0,"mi":9007199254740993.0,"su":9007199254740993.0}',
      '{"la":0.1,"ma":9007199254740993.0,"mi":0.1,"su":9007199254740993.1}',
      '{"la":0.2,"ma":9007199254740993.0,"mi":0.1,"su":9007199254740993.3}',
      '{"la":123456789012345678.9,"ma":123456789012345678.9,"mi":0.1,"su":132463988267086672.2}',
    ]);
  });

  it("keeps the digits of a state that an expression computes", async () => {
    const payloads = ["9007199254740993", "0.1", "0.1"].map((v) => `{"k":1,"v":${v}}`);
    const total = (text: string) => ({ ...byK, expression: "(state ?? 0) + v", output: text });
    expect(await results({ ...byK, expression: "(state ?? 0) + v" }, payloads)).toEqual([
      "9007199254740993",
      "9007199254740993.1",
      "9007199254740993.2",
    ]);
    expect(await results(total("string(state)"), payloads)).toEqual([
      '"9007199254740993"',
      '"9007199254740993.1"',
      '"9007199254740993.2"',
    ]);
  });
});
