// Shows, and filters by, the address and user agent of the client that requested a record, and shows
// how it enrolled.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import {
  type Enrollment,
  enrollmentOf,
  type Workload,
  workloadOf,
} from '../../../../core/features/acme/records/enrolled.ts';
import { storedSender } from '../../../../core/features/acme/records/records.ts';
import { canonicalIp, mappedIpv4 } from '../../../../core/lib/names/ip-address.ts';
import { badField } from '../../../api/shape.ts';

export interface ClientDetails {
  readonly address?: string;
  readonly userAgent?: string;
  readonly enrollment?: Enrollment;
  readonly workload?: Workload;
  readonly person?: Workload;
}

type ClientFilter = { readonly [name in 'address' | 'userAgent']?: string | undefined };

export function clientDetails(record: StoredRecord): ClientDetails {
  const { from, agent } = storedSender(record) ?? {};
  const enrollment = enrollmentOf(record);
  const workload = workloadOf(record);
  return {
    ...(from && { address: from }),
    ...(agent && { userAgent: agent }),
    ...(enrollment && { enrollment }),
    ...(workload && (enrollment === 'login' ? { person: workload } : { workload })),
  };
}

export function matchesClient(
  client: ClientDetails,
  { address, userAgent = '' }: ClientFilter,
): boolean {
  if (address !== undefined && client.address !== address) return false;
  return (client.userAgent ?? '').toLowerCase().includes(userAgent.toLowerCase());
}

/** A query's `address`, spelled as it is stored. Throws BadRequest. */
export function addressFilter({ address }: ClientFilter): Pick<ClientDetails, 'address'> {
  if (address === undefined) return {};
  const canonical = mappedIpv4(address) ?? canonicalIp(address);
  if (canonical !== undefined) return { address: canonical };
  throw badField('address', 'is not an IP address', 'use a whole address, such as 10.0.0.7');
}
