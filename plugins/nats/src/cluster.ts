import type { NatsConnection, ServerInfo } from "nats";

/**
 * The nodes that a cluster has announced to its clients. The client library forgets them with its connection, but a route
 * reconnects with a new one.
 */
export class AnnouncedNodes {
  /** `host:port` of each node. */
  addresses: readonly string[] = [];
  /** Whether the connection that learned them used TLS, which the library also starts if only the server asks for it. */
  usesTls = false;
  private cluster: string | undefined;

  /** Replaces the nodes, so that the address of a removed one is not tried after another server has taken it. */
  update(info: ServerInfo | undefined): void {
    if (!info) return;
    this.addresses = info.connect_urls ?? [];
    this.usesTls = info.tls_required === true || info.tls_available === true;
    this.cluster = info.cluster;
  }

  /**
   * Connects to whichever node responds first. They are tried at once, because a cluster behind a load balancer may announce
   * addresses that only time out.
   * @throws An `AggregateError` with the error of each node.
   */
  async connect(
    addresses: readonly string[],
    dial: (address: string) => Promise<NatsConnection>,
  ): Promise<NatsConnection> {
    const { cluster } = this;
    const attempts = addresses.map(async (address) => {
      const connection = await dial(address);
      if (connection.info?.cluster === cluster) return connection;
      await connection.close();
      throw new Error(`${address} no longer belongs to the cluster ${cluster}`);
    });

    const first = await Promise.any(attempts);
    for (const attempt of attempts)
      attempt.then((connection) => (connection === first ? undefined : connection.close())).catch(() => {});
    return first;
  }
}
