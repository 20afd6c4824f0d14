const NAMES_AND_DEFAULTS = `
builtin.features client.id=rdkafka metadata.broker.list bootstrap.servers message.max.bytes=1000000
message.copy.max.bytes=65535 receive.message.max.bytes=100000000 max.in.flight.requests.per.connection=1000000
max.in.flight=1000000 metadata.recovery.strategy=rebootstrap metadata.recovery.rebootstrap.trigger.ms=300000
topic.metadata.refresh.interval.ms=300000 metadata.max.age.ms=900000 topic.metadata.refresh.fast.interval.ms=100
topic.metadata.refresh.fast.cnt=10 topic.metadata.refresh.sparse=true topic.metadata.propagation.max.ms=30000
topic.blacklist debug socket.timeout.ms=60000 socket.blocking.max.ms=1000 socket.send.buffer.bytes=0
socket.receive.buffer.bytes=0 socket.keepalive.enable=false socket.nagle.disable=true socket.max.fails=1
broker.address.ttl=1000 broker.address.family=any socket.connection.setup.timeout.ms=30000 connections.max.idle.ms=0
reconnect.backoff.jitter.ms=0 reconnect.backoff.ms=100 reconnect.backoff.max.ms=10000 statistics.interval.ms=0
enabled_events=0 error_cb throttle_cb stats_cb log_cb log_level=6 log.queue=false log.thread.name=true
enable.random.seed=true log.connection.close=true background_event_cb socket_cb connect_cb closesocket_cb open_cb
resolve_cb opaque default_topic_conf internal.termination.signal=0 api.version.request=true
api.version.request.timeout.ms=10000 api.version.fallback.ms=0 broker.version.fallback=0.10.0
allow.auto.create.topics=false security.protocol=plaintext ssl.cipher.suites ssl.curves.list ssl.sigalgs.list
ssl.key.location ssl.key.password ssl.key.pem ssl_key ssl.certificate.location ssl.certificate.pem ssl_certificate
ssl.ca.location https.ca.location https.ca.pem ssl.ca.pem ssl_ca ssl.ca.certificate.stores=Root ssl.crl.location
ssl.keystore.location ssl.keystore.password ssl.providers ssl.engine.location ssl.engine.id=dynamic
ssl_engine_callback_data enable.ssl.certificate.verification=true ssl.endpoint.identification.algorithm=https
ssl.certificate.verify_cb sasl.mechanisms=GSSAPI sasl.mechanism=GSSAPI sasl.kerberos.service.name=kafka
sasl.kerberos.principal=kafkaclient sasl.kerberos.kinit.cmd sasl.kerberos.keytab
sasl.kerberos.min.time.before.relogin=60000 sasl.username sasl.password sasl.oauthbearer.config
enable.sasl.oauthbearer.unsecure.jwt=false oauthbearer_token_refresh_cb sasl.oauthbearer.method=default
sasl.oauthbearer.client.id sasl.oauthbearer.client.credentials.client.id
sasl.oauthbearer.client.credentials.client.secret sasl.oauthbearer.client.secret sasl.oauthbearer.scope
sasl.oauthbearer.extensions sasl.oauthbearer.token.endpoint.url sasl.oauthbearer.sub.claim.name=sub
sasl.oauthbearer.grant.type=client_credentials sasl.oauthbearer.assertion.algorithm=RS256
sasl.oauthbearer.assertion.private.key.file sasl.oauthbearer.assertion.private.key.passphrase
sasl.oauthbearer.assertion.private.key.pem sasl.oauthbearer.assertion.file sasl.oauthbearer.assertion.claim.aud
sasl.oauthbearer.assertion.claim.exp.seconds=300 sasl.oauthbearer.assertion.claim.iss
sasl.oauthbearer.assertion.claim.jti.include=false sasl.oauthbearer.assertion.claim.nbf.seconds=60
sasl.oauthbearer.assertion.claim.sub sasl.oauthbearer.assertion.jwt.template.file
sasl.oauthbearer.metadata.authentication.type=none plugin.library.paths interceptors group.id group.instance.id
partition.assignment.strategy=range,roundrobin session.timeout.ms=45000 heartbeat.interval.ms=3000
group.protocol.type=consumer group.protocol=classic group.remote.assignor coordinator.query.interval.ms=600000
max.poll.interval.ms=300000 enable.auto.commit=true auto.commit.interval.ms=5000 enable.auto.offset.store=true
queued.min.messages=100000 queued.max.messages.kbytes=65536 fetch.wait.max.ms=500 fetch.queue.backoff.ms=1000
fetch.message.max.bytes=1048576 max.partition.fetch.bytes=1048576 fetch.max.bytes=52428800 fetch.min.bytes=1
fetch.error.backoff.ms=500 offset.store.method=broker isolation.level=read_committed consume_cb rebalance_cb
offset_commit_cb enable.partition.eof=false check.crcs=false client.rack max.poll.records=500
share.acknowledgement.mode=implicit transactional.id transaction.timeout.ms=60000 enable.idempotence=false
enable.gapless.guarantee=false queue.buffering.max.messages=100000 queue.buffering.max.kbytes=1048576
queue.buffering.max.ms=5 linger.ms=5 message.send.max.retries=2147483647 retries=2147483647 retry.backoff.ms=100
retry.backoff.max.ms=1000 queue.buffering.backpressure.threshold=1 compression.codec=none compression.type=none
batch.num.messages=10000 batch.size=1000000 delivery.report.only.error=false dr_cb dr_msg_cb
sticky.partitioning.linger.ms=10 client.dns.lookup=use_all_dns_ips enable.metrics.push=true request.required.acks=-1
acks=-1 request.timeout.ms=30000 message.timeout.ms=300000 delivery.timeout.ms=300000 queuing.strategy=fifo
produce.offset.report=false partitioner=consistent_random partitioner_cb msg_order_cmp compression.level=-1
auto.commit.enable=true auto.offset.reset=largest offset.store.path=. offset.store.sync.interval.ms=-1
consume.callback.max.messages=0
`;

/** Every option of the librdkafka in `@confluentinc/kafka-javascript` 1.11.1, with its default if that is one word. */
export const LIBRDKAFKA_OPTIONS = NAMES_AND_DEFAULTS.trim()
  .split(/\s+/)
  .map((entry) => entry.split("=") as [name: string, value?: string]);
