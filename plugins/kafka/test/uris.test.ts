import { describe, expect, it } from "vitest";
import { kafkaScheme } from "../src/uri.ts";

const parse = (body: string, params: [string, string][] = []) =>
  kafkaScheme.config({ scheme: "kafka", body, params } as never, "input" as never);

describe("kafka URIs", () => {
  it("have brokers and an optional topic", () => {
    expect(parse("//k1:9092")).toEqual({ url: "k1:9092" });
    expect(parse("//k1:9092,k2:9093/orders")).toEqual({ url: "k1:9092,k2:9093", topic: "orders" });
    expect(parse("//[::1]:9092/a")).toEqual({ url: "[::1]:9092", topic: "a" });
  });

  it("can list topics", () => {
    expect(parse("//k1:9092/a,b.c")).toMatchObject({ topic: ["a", "b.c"] });
    expect(parse("//k1:9092/^a{1,2}")).toMatchObject({ topic: "^a{1,2}" });
  });

  it("can have librdkafka options as parameters", () => {
    const params = [
      ["acks", "1"],
      ["key", "id"],
      ["producer_options", '[["client.id","c"]]'],
    ] as const;
    expect(kafkaScheme.rewrite!({ scheme: "kafka", body: "//k1:9092/t", params }, "output").params).toEqual([
      ["key", "id"],
      ["producer_options", '[["client.id","c"],["acks","1"]]'],
    ]);
  });

  it.each([
    ["sasl.username", "username"],
    ["sasl.password", "password"],
    ["ssl.ca.location", "tls.ca_file"],
    ["group.id", "group_id"],
  ])("can have the librdkafka option %s, which sets the field %s", (option, field) => {
    const uri = { scheme: "kafka", body: "//k1:9092/t", params: [[option, "v"]] } as const;
    expect(kafkaScheme.rewrite!(uri, "input").params).toEqual([[field, "v"]]);
  });

  it("pass ignored and misspelled options to the check of the list", () => {
    const params = [
      ["client.rack", "a"],
      ["sesion.timeout.ms", "1"],
      ["tls.ca_file", "f"],
    ] as const;
    expect(kafkaScheme.rewrite!({ scheme: "kafka", body: "//k1:9092/t", params }, "input").params).toEqual([
      ["tls.ca_file", "f"],
      ["consumer_options", '[["client.rack","a"],["sesion.timeout.ms","1"]]'],
    ]);
  });

  it("can have credentials", () => {
    expect(parse("//u%40x:p%3Aw@k1:9092/t")).toEqual({ url: "k1:9092", topic: "t", username: "u@x", password: "p:w" });
  });

  it("can take the brokers from a parameter", () => {
    expect(parse("///orders", [["url", "k1:9092"]])).toEqual({ topic: "orders" });
  });

  it("are rejected without brokers, and do not reveal the password", () => {
    expect(() => parse("//")).toThrow(/list the brokers/);
    expect(() => parse("k1:9092")).toThrow(/must start with kafka/);
    expect(() => parse("//u:secret@bad host")).toThrow(/^(?!.*secret)/);
  });
});
