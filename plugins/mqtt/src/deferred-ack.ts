import type { IPublishPacket, MqttClient, Packet } from "mqtt";

/** The private method through which MQTT.js writes every packet. test/deferred-ack.test.ts pins its behavior. */
interface Internals {
  _sendPacket(packet: Packet, done?: () => void, ...rest: unknown[]): void;
}

/** Receives a message. The client reads no further packets until `next` is called. */
type PublishHandler = (packet: IPublishPacket, next: () => void) => void;

const NO_MATCHING_SUBSCRIBERS = 0x10;

/**
 * Stops `client` from acknowledging messages, and returns the function that acknowledges one.
 *
 * The public hooks of MQTT.js block the connection until the ack is sent, which limits batches to one message. At QoS 2
 * the deferred packet is PUBREC, not PUBCOMP, because the broker discards its copy when it receives PUBREC.
 */
export function deferAcks(client: MqttClient, onPublish: PublishHandler): (packet: IPublishPacket) => void {
  const internals = client as unknown as Internals;
  const send = internals._sendPacket.bind(client);
  let current: IPublishPacket;
  client.on("packetreceive", (packet) => {
    if (packet.cmd === "publish") current = packet;
  });
  client.handleMessage = (packet, next) => (packet.qos === 0 ? onPublish(packet, next) : next());
  internals._sendPacket = (packet, done, ...rest) => {
    if (packet.cmd === "puback" || packet.cmd === "pubrec") onPublish(current, done!);
    else send(packet, done, ...rest);
  };
  // This code is never sent. It disables the client's QoS 2 bookkeeping, which disconnects if a resumed session has more
  // messages in flight than the current receive maximum.
  client.options.customHandleAcks = (_topic, _payload, _packet, done) => done(NO_MATCHING_SUBSCRIBERS);
  return ({ qos, messageId }) => {
    if (qos > 0) send({ cmd: qos === 1 ? "puback" : "pubrec", messageId: messageId!, reasonCode: 0 });
  };
}
