import { describe, expect, it } from "vitest";
import { open } from "./support.ts";

const api_key = process.env["MQB_TEST_LLAMA_KEY"] ?? "test-password";

describe("all-MiniLM-L6-v2 on llama.cpp", () => {
  const config = {
    url: process.env["MQB_TEST_LLAMA_EMBEDDINGS_URL"] ?? "http://127.0.0.1:28180",
    api_key,
    input: "${payload:t}",
  };

  it("embeds similar texts close together, and fails only an oversized one", async () => {
    const { ask, probe } = await open("openai_embeddings", config);
    const [cat, oversized, kitten, tax] = await ask("a cat", "word ".repeat(600), "a small kitten", "the tax return");
    expect(oversized).toMatchObject({ code: "MQB_MESSAGE_TOO_LARGE" });
    const [a, b, c] = [cat, kitten, tax].map((json) => JSON.parse(json as string) as number[]);
    const similarity = (other: number[]) => a!.reduce((sum, x, i) => sum + x * other[i]!, 0);
    expect(a).toHaveLength(384);
    expect(similarity(b!)).toBeGreaterThan(similarity(c!) + 0.3);
    expect(await probe()).toEqual(["reachable true"]);
  });

  it.each([{ api_key: "wrong" }, { dimensions: 8 }])("drops nothing with %j", async (override) => {
    const { ask } = await open("openai_embeddings", { ...config, ...override });
    expect(await ask("a", "b")).toMatchObject([{ kind: "connection" }, { kind: "connection" }]);
  });
});

describe("SmolLM2-135M-Instruct on llama.cpp", () => {
  const config = {
    url: process.env["MQB_TEST_LLAMA_CHAT_URL"] ?? "http://127.0.0.1:28181",
    api_key,
    prompt: "${payload:t}",
  };

  it("answers each prompt, and fails only one that exceeds the context", async () => {
    const { ask } = await open("openai_chat", { ...config, options: { temperature: 0, max_tokens: 12 } });
    expect(await ask("What is the capital of France?", "word ".repeat(1500))).toMatchObject([
      expect.stringMatching(/^".*Paris.*"$/),
      { kind: "permanent" },
    ]);
  });

  it("replies with JSON", async () => {
    const schema = {
      type: "object",
      properties: { yes: { type: "boolean" } },
      required: ["yes"],
      additionalProperties: false,
    };
    const options = { temperature: 0, max_tokens: 30, response_format: { type: "json_object", schema } };
    const { ask } = await open("openai_chat", { ...config, json: true, options });
    expect(await ask("Is water wet?")).toEqual([expect.stringMatching(/^\{"yes":(?:true|false)\}$/)]);
  });
});
