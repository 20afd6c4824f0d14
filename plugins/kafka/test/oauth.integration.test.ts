import { Session } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { jwt, SECURED, tokenEndpoint } from "./oauth.ts";
import { openOutput, sendAll } from "./open.ts";
import { drain, kafka, texts, topicWith } from "./routes.ts";
import { withKafka } from "./server.ts";

await withKafka(() => {
  describe("SASL OAUTHBEARER", () => {
    it("writes and reads with client credentials, one token per endpoint", async () => {
      const { oauth2, state } = await tokenEndpoint();
      const options = {
        ...SECURED,
        oauth2: { ...oauth2, extensions: { logicalCluster: "a" } },
        topic: await topicWith([]),
      };
      await sendAll(options, ["a"]);
      expect(texts(await drain({ kafka: options }))).toEqual(["a"]);
      expect(state.issued).toBe(2);
    });

    it("writes and reads with a token provider", async () => {
      const topic = await topicWith([]);
      await sendAll({ ...SECURED, topic, token_provider: () => jwt(3600) }, ["a"]);
      expect(
        texts(await drain(kafka(topic, { ...SECURED, token_provider: async () => ({ token: jwt(3600) }) }))),
      ).toEqual(["a"]);
    });

    it("distinguishes rejected credentials from an unavailable provider", async () => {
      const { oauth2, state } = await tokenEndpoint();
      const failure = (options: object) => expect(openOutput({ ...SECURED, topic: "t", ...options })).rejects;
      await failure({ oauth2: { ...oauth2, client_secret: "wrong" } }).toMatchObject({
        code: "MQB_KAFKA_TOKEN_DENIED",
        kind: "config",
      });
      await failure({ oauth2: { ...oauth2, scope: "other" } }).toThrow("insufficient_scope");
      await failure({ token_provider: () => jwt(-60) }).toMatchObject({
        code: "MQB_KAFKA_AUTH_FAILED",
        kind: "config",
      });
      state.isDown = true;
      for (const options of [{ oauth2 }, { token_provider: () => Promise.reject(new Error("down")) }])
        await failure(options).toMatchObject({ code: "MQB_UNAVAILABLE", kind: "connection" });
    });

    it("treats expired credentials as an environment fault once the output has opened", async () => {
      const options = { ...SECURED, topic: await topicWith([]) };
      const session = new Session();
      await (await openOutput({ ...options, token_provider: () => jwt(3600) }, { session })).close();
      await expect(openOutput({ ...options, token_provider: () => jwt(-60) }, { session })).rejects.toMatchObject({
        code: "MQB_KAFKA_AUTH_FAILED",
        kind: "connection",
      });
    });
  });
});
