// Issued certificates, for the features that ACME builds on and that cannot read its records.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import { serialPrefix } from '../../../../core/lib/serial.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import type { IssuedCertificates } from '../../issuance-log/routes.ts';
import { findCertificates } from './certificates.ts';
import { matchesFirst } from './exact-name.ts';

export function certificateSource(reader: Reader): IssuedCertificates {
  return {
    kind: CERTIFICATE.name,
    read: (record) => CERTIFICATE.read(record, 'made'),
    find: async (text, limit) => {
      const serial = serialPrefix(text);
      const search = { ...(serial ? { serial } : { name: text }), limit };
      const { items, next } = await findCertificates(reader, search, Date.now());
      const own = items.filter(({ account }) => account !== IMPORTED);
      return {
        items: own.map((each) => ({ ...each, names: matchesFirst(each.names, text) })),
        next,
      };
    },
  };
}
