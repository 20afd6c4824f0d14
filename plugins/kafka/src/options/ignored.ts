/**
 * The options of librdkafka that neither side applies, and that are safe to ignore: no message is lost, and no connection
 * is less protected than the configuration asks.
 */
const IGNORED = [
  // Logging, statistics and internals of the library.
  "builtin.features debug log_level log.queue log.thread.name log.connection.close statistics.interval.ms enabled_events",
  "enable.metrics.push enable.random.seed internal.termination.signal message.copy.max.bytes receive.message.max.bytes",

  // Callbacks and pointers, which only a program can set.
  "error_cb throttle_cb stats_cb log_cb background_event_cb socket_cb connect_cb closesocket_cb open_cb resolve_cb",
  "consume_cb rebalance_cb offset_commit_cb dr_cb dr_msg_cb partitioner_cb oauthbearer_token_refresh_cb msg_order_cmp",
  "opaque default_topic_conf interceptors ssl_engine_callback_data",

  // The route reconnects, the system sizes the socket buffers, and TCP keepalive holds idle connections open.
  "reconnect.backoff.ms reconnect.backoff.max.ms reconnect.backoff.jitter.ms connections.max.idle.ms socket.max.fails",
  "socket.blocking.max.ms socket.send.buffer.bytes socket.receive.buffer.bytes broker.address.ttl client.dns.lookup",
  "api.version.request api.version.request.timeout.ms api.version.fallback.ms broker.version.fallback",

  // Metadata is refreshed after every leader change, and only `create_topic` creates topics.
  "metadata.recovery.strategy metadata.recovery.rebootstrap.trigger.ms topic.metadata.propagation.max.ms",
  "topic.metadata.refresh.fast.interval.ms topic.metadata.refresh.fast.cnt topic.metadata.refresh.sparse",
  "allow.auto.create.topics",

  // Details of a mechanism or a key store. The option that would select it is rejected.
  "ssl.ca.certificate.stores ssl.keystore.password ssl.engine.id sasl.kerberos.service.name sasl.kerberos.principal",
  "sasl.kerberos.kinit.cmd sasl.kerberos.keytab sasl.kerberos.min.time.before.relogin sasl.oauthbearer.config",
  "sasl.oauthbearer.sub.claim.name sasl.oauthbearer.assertion.algorithm sasl.oauthbearer.assertion.file",
  "sasl.oauthbearer.assertion.private.key.file sasl.oauthbearer.assertion.private.key.passphrase",
  "sasl.oauthbearer.assertion.private.key.pem sasl.oauthbearer.assertion.jwt.template.file",
  "sasl.oauthbearer.assertion.claim.aud sasl.oauthbearer.assertion.claim.iss sasl.oauthbearer.assertion.claim.sub",
  "sasl.oauthbearer.assertion.claim.exp.seconds sasl.oauthbearer.assertion.claim.nbf.seconds",
  "sasl.oauthbearer.assertion.claim.jti.include",

  // A consumer is a dynamic member with the classic protocol, reads from leaders, and commits as messages are accepted.
  "group.instance.id group.protocol group.protocol.type group.remote.assignor coordinator.query.interval.ms client.rack",
  "auto.commit.interval.ms enable.auto.offset.store offset.store.path offset.store.sync.interval.ms enable.partition.eof",
  "queued.min.messages max.poll.records consume.callback.max.messages fetch.queue.backoff.ms fetch.error.backoff.ms",
  "share.acknowledgement.mode",

  // A producer sends each batch of the route at once and in order, and retries until `delivery.timeout.ms`.
  "linger.ms queue.buffering.max.ms queue.buffering.max.messages queue.buffering.backpressure.threshold queuing.strategy",
  "retries message.send.max.retries retry.backoff.max.ms sticky.partitioning.linger.ms compression.level",
  "delivery.report.only.error produce.offset.report",

  // Of the Java client, because Event Hubs recommends it.
  "metadata.max.idle.ms",
];

/** The options that one side handles. As in librdkafka, the other side ignores them, so both can share one list. */
const ONE_SIDED = [
  "group.id session.timeout.ms heartbeat.interval.ms max.poll.interval.ms partition.assignment.strategy isolation.level",
  "auto.offset.reset enable.auto.commit auto.commit.enable offset.store.method topic.blacklist check.crcs",
  "fetch.min.bytes fetch.max.bytes fetch.wait.max.ms fetch.message.max.bytes max.partition.fetch.bytes",
  "queued.max.messages.kbytes",

  "acks request.required.acks enable.idempotence enable.gapless.guarantee transactional.id transaction.timeout.ms",
  "compression.type compression.codec partitioner batch.num.messages batch.size message.max.bytes max.request.size",
  "request.timeout.ms delivery.timeout.ms message.timeout.ms retry.backoff.ms queue.buffering.max.kbytes",
  "max.in.flight max.in.flight.requests.per.connection",
];

/** The names that a side ignores unless one of its tables has them. */
export const IGNORABLE_OPTIONS: readonly string[] = [...IGNORED, ...ONE_SIDED].flatMap((line) => line.split(" "));
