import { eventually } from "@mqb/testkit";
import { type Claim, type Lab, OUT, same } from "../lab.ts";
import { httpServer, kafka, listen, variable } from "../servers.ts";

const SIGNATURES = { "x-hub-signature-256": "sha256=0a1b", "stripe-signature": "t=1,v1=2c3d" };

const signaturesIn = (headers: Readonly<Record<string, unknown>> = {}) =>
  Object.fromEntries(Object.keys(SIGNATURES).map((name) => [name, headers[name]]));

/** Starts a service, and creates its topic with two records once the service has found it missing. */
async function readLateTopic(lab: Lab) {
  const input = { kafka: { url: variable("KAFKA_URL"), topic: lab.name, group_id: lab.name } };
  lab.start({ input, output: OUT, reconnect_interval_ms: 200 });
  await eventually(() => /has no topic|UnknownTopic/.test(lab.log), "the missing topic to be logged", 60_000);

  await kafka(lab, [{ value: "a" }, { value: "b" }]);
  await eventually(() => lab.output().length >= 2, "both records", 120_000);
  return lab.output();
}

export const services: Claim[] = [
  same("http: webhook signatures reach a file", SIGNATURES, async (lab) => {
    const post = await listen(lab, { file: { path: "out" } });
    await post({ headers: SIGNATURES });
    await eventually(() => lab.output().length > 0, "the message", 60_000);
    return signaturesIn(lab.envelopes()[0]?.metadata);
  }),
  same("http: webhook signatures reach an http output", SIGNATURES, async (lab) => {
    const { url, requests } = await httpServer(lab);
    const post = await listen(lab, { http: { url } });
    await post({ headers: SIGNATURES });
    await eventually(() => requests.length > 0, "the request", 60_000);
    return signaturesIn(requests[0]?.headers);
  }),
  same("kafka: a service waits for its topic", ["a", "b"], readLateTopic),
  same("kafka: a drain of a missing topic", "fails", (lab) =>
    lab.drain({ kafka: { url: variable("KAFKA_URL"), topic: lab.name, group_id: lab.name } }),
  ),
];
