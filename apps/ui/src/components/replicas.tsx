import { useQuery } from "@tanstack/react-query";
import { call, loadReplicas, type Route, selectedReplica } from "../api.ts";
import { formatCount, formatDuration } from "../format.ts";
import { ErrorNotice, HealthBadge } from "./feedback.tsx";

const REFRESH_MS = 3000;

/** The routes of every replica. Renders nothing unless replicas are configured. */
export function Replicas() {
  const { data: addresses = [], failureReason: error } = useQuery({
    queryKey: ["replicas"],
    queryFn: ({ signal }) => loadReplicas(signal),
    // Without replicas in the configuration, the list stays empty until a restart.
    refetchInterval: ({ state }) => (state.data?.length === 0 ? false : REFRESH_MS),
  });
  if (addresses.length === 0) return <ErrorNotice error={error} />;
  return (
    <>
      <h2 id="replicas">Replicas</h2>
      <section className="card table" aria-labelledby="replicas">
        <table>
          <thead>
            <tr>
              <th>Replica and route</th>
              <th>Health</th>
              <th className="number">Delivered</th>
              <th className="number">Lag</th>
              <th className="number">Oldest message</th>
            </tr>
          </thead>
          <tbody>
            {addresses.map((address) => (
              <ReplicaRows key={address} address={address} />
            ))}
          </tbody>
        </table>
      </section>
    </>
  );
}

function ReplicaRows({ address }: { address: string }) {
  const { data: routes = [], failureReason: error } = useQuery({
    queryKey: ["replicas", address],
    queryFn: ({ signal }) =>
      call("routesList", {}, AbortSignal.any([signal, AbortSignal.timeout(REFRESH_MS)]), address),
    refetchInterval: REFRESH_MS,
  });
  if (error || routes.length === 0) return <ReplicaRow address={address} error={error} />;
  return routes.map((route) => <ReplicaRow key={route.name} address={address} route={route} />);
}

function ReplicaRow({ address, route, error }: { address: string; route?: Route; error?: Error | null }) {
  const age = route?.lag?.oldest_age_ms;
  return (
    <tr>
      <th scope="row">
        <a href={`?${new URLSearchParams({ replica: address })}`}>{address}</a>
        <span className="hint muted">{route?.name}</span>
      </th>
      <td className="health">
        {route && <HealthBadge route={route} />}
        {error && <span className="badge bad">Unreachable</span>}
        {error && <span className="hint reason bad">{error.message}</span>}
      </td>
      <td className="number" data-label="Delivered">
        {formatCount(route?.messages["delivered"])}
      </td>
      <td className="number" data-label="Lag">
        {formatCount(route?.lag?.messages)}
      </td>
      <td className="number" data-label="Oldest message">
        {age === undefined ? formatCount(age) : formatDuration(age)}
      </td>
    </tr>
  );
}

/** Names the replica that every page shows and every action affects. */
export function SelectedReplica() {
  if (selectedReplica === null) return null;
  return (
    <p className="notice neutral">
      This is the replica {selectedReplica}. Actions affect only this process. <a href={location.pathname}>Back</a>
    </p>
  );
}
