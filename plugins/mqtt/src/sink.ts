import { batchSink, Destination } from "@mqb/sdk";
import type { Packet } from "mqtt";
import type { Client, Publication } from "./client.ts";
import { type Config, qosOf, topicOf } from "./config.ts";
import { Encoder, packetSize, RETAIN } from "./convert.ts";
import { topicProblem } from "./topic.ts";

const NO_MATCHING_SUBSCRIBERS = 0x10;

export const sink = batchSink<Config, Client, Publication>({
  capabilities: (config) => ({ confirms: config.qos !== 0 }),
  open(context) {
    const { client, config, log, target } = context;
    const template = topicOf(config, context);
    // Topics that start with $ control the broker, so a message must not be able to select one.
    const allowsReserved = /^\$[^{]/.test(template);
    const destination = new Destination(template, context, (topic) =>
      topic.startsWith("$") && !allowsReserved ? "it is a reserved topic" : topicProblem(topic),
    );

    const encoder = new Encoder(context);

    const warnIfUnrouted = (packet: Packet): void => {
      if (!("reasonCode" in packet) || packet.reasonCode !== NO_MATCHING_SUBSCRIBERS) return;
      client.mqtt.off("packetreceive", warnIfUnrouted);
      log.warn(`${target} has no subscribers; the broker discards such messages unless they are retained`);
    };
    if (config.retain !== true) client.mqtt.on("packetreceive", warnIfUnrouted);

    return {
      limits: { messageBytes: client.maxPacketBytes },
      sizeOf: (publication) => packetSize(publication.topic, publication),
      toRecord(batch, index) {
        const message = batch.at(index);
        return {
          ...encoder.encode(message),
          topic: destination.resolve(batch, index),
          qos: qosOf(config),
          retain: config.retain === "preserve" ? message.metadata.get(RETAIN) === "true" : config.retain,
          dynamicTopic: destination.constant === undefined,
        };
      },
      write: (publications, signal) => client.publish(publications, signal),
      capacity: client.window,
      details: () => ({ client_id: client.mqtt.options.clientId }),
    };
  },
});
