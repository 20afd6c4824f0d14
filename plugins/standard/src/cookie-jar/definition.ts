import { defineMiddleware, type OpenContext, replied, wrapConsumer, wrapPublisher } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { type CookieJarSettings, cookieJarSchema } from "./config.ts";
import { Jar } from "./jar.ts";
import { Session } from "./session.ts";

export const cookieJar = defineMiddleware({
  description: "Stores cookies and other session values and adds them to later messages",
  schema: cookieJarSchema,
  readOnly: true,
  effects: () => ({ writes: { metadata: ["generated"] } }),
  input(inner, settings, context) {
    const session = new Session(settings, getJar(settings, context));
    return wrapConsumer(inner, {
      async receive(max, signal) {
        const delivery = await inner.receive(max, signal);
        const batch = session.apply(delivery.batch);
        return batch === delivery.batch ? delivery : { batch, commit: (dispositions) => delivery.commit(dispositions) };
      },
    });
  },
  output(inner, settings, context) {
    const session = new Session(settings, getJar(settings, context));
    return wrapPublisher(inner, {
      // The inner publisher receives a different batch.
      unsafePrepareSend() {},
      async send(batch, signal) {
        const outcomes = await inner.send(session.apply(batch), signal);
        return outcomes?.map((outcome) =>
          outcome.type === "replied" ? replied(session.applyToReply(outcome.message)) : outcome,
        );
      },
    });
  },
});

/** A jar outlives a reconnect. */
function getJar({ shared_scope: scope }: CookieJarSettings, { local, session, clock }: OpenContext): Jar {
  if (scope != null) return local(`cookie_jar ${scope}`, () => new Jar(clock));
  const existing = session.get("cookie_jar") as Jar | undefined;
  if (existing) return existing;
  const jar = new Jar(clock);
  session.set("cookie_jar", jar);
  return jar;
}
