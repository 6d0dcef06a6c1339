// Why no simulated world takes some branches of core/: read by branches.mjs.
// Invariant: a reason holds for every branch it names, and names what tries them instead. What a
// world can bring about gets a scenario, and no reason.
// `of` names files, each alone or with the functions that are meant; `text`: only lines like this.

/** No world can take them, or none has to. */
const NONE = [
  {
    why: 'A vote file that cannot be written, an exception, a graceful stop, or too many exchanges: the tests in core/runtime and io/driver.',
    of: [
      'core/host/host.ts open #issue #revealsVotes #withholdVotes',
      'core/runtime/executor.ts afterDurable #release',
      'core/runtime/exchanges.ts open',
    ],
  },
  {
    why: 'Expiring certificates and CAs, which the server looks up: the tests in server/jobs.',
    of: ['core/notifications/due.ts isNewlyExpiring caWarningDays'],
  },
  {
    why: 'A key that cannot be generated, or a copy of a node that keeps rotating: server/node/rotation.test.ts.',
    of: ['core/host/rotation.ts renew #replaceKey #renewed'],
  },
  {
    why: 'A revocation written by an older version or a Byzantine peer: server/node/crl-source.test.ts.',
    of: ['core/revocation/crl-entries.ts take entryOf'],
  },
  {
    why: 'Peers that disagree about the time, and the skew shown to operators: server/peer/clock-skew.test.ts.',
    of: ['core/host/peer-clocks.ts skewSecs fault'],
  },
  {
    why: 'Requests that make no sense: core/testing/malformed or the test beside the file has one for each refusal, and core/acme/fuzz.test.ts makes more.',
    of: [
      'core/web/jws.ts',
      'core/web/jws-algorithm.ts',
      'core/web/member.ts',
      'core/web/nonce.ts read #bodyOf',
      'core/web/problem.ts',
      'core/lib/bytes.ts',
      'core/lib/json.ts',
      'core/lib/time.ts',
      'core/contract/identifier.ts',
      'core/contract/ip-address.ts',
      'core/contract/device.ts readDevice',
      'core/contract/mail-address.ts readMailAddress',
      'core/acme/a-label.ts',
      'core/acme/account.ts change readContacts checkContact',
      'core/acme/attestation.ts takeAttestation attestationObject refusalOfDevice',
      'core/acme/auto-renewal.ts readAutoRenewal milliseconds',
      'core/acme/authorization.ts newAuthorization deactivate',
      'core/acme/certificate.ts revokeCertificate findCertificate readReason',
      'core/acme/challenge.ts respondToChallenge',
      'core/acme/finalize.ts finalizeOrder checkCsr',
      'core/acme/key-change.ts',
      'core/acme/mail-reply.ts refusalOfAddress takeMailReply askedBy doubtAbout refuse',
      'core/acme/order.ts newOrder readIdentifiers requireOneKind namedBy',
      'core/acme/period.ts',
      'core/acme/persistent-record.ts chosenDomain requireSameDomain',
      'core/acme/renewal.ts findByRenewalId',
      'core/acme/request.ts',
      'core/acme/routes.ts',
      'core/acme/subdomain.ts ancestorOf',
    ],
  },
  {
    why: 'Commands that make no sense, each with its fix: the tests of these files, and those of the command line.',
    of: [
      'core/acme/commands.ts',
      'core/ca/files.ts add',
      'core/revocation/recall.ts changeRecall faultOf',
      'core/cluster/commands.ts registerNode removeNode',
      'core/notifications/sent.ts noteNotices',
      'core/audit/module.ts append',
      'core/operators/operators.ts createOperator changeOperator',
    ],
  },
  {
    why: 'Messages of peers that make no sense: liars tell some of them, the tests of these files and core/cluster/poison.test.ts all.',
    of: [
      'core/crdt/delta.ts',
      'core/crdt/version-vector.ts vectorFromJson differencesFromJson readEntries dotFromText',
      'core/crdt/schema.ts malformed expiresMsOf',
      'core/crdt/canonical.ts',
      'core/crdt/hlc.ts',
      'core/crdt/lattice.ts',
      'core/crdt/shape.ts',
      'core/object/kinds.ts',
      'core/object/operator.ts',
      'core/object/genuine-certificate.ts',
      'core/gossip/descriptor.ts',
      'core/gossip/merge.ts validated forgeryIn',
      'core/gossip/handshake.ts rejectionOf',
      'core/gossip/membership.ts #observeMember',
      'core/gossip/vector-codec.ts',
      'core/gossip/conflicts.ts',
      'core/cluster/redeem.ts receiveRedemption plain readAnswer',
      'core/cluster/redeem-issuer.ts answerRedemption',
      'core/issuance-log/message.ts',
      'core/issuance-log/polls.ts answerPoll isFair',
      'core/issuance-log/presentation.ts',
      'core/crdt/receive.ts promote expectedListing',
    ],
  },
  {
    why: 'A database that was changed by hand: core/crdt/metadata.test.ts.',
    of: ['core/crdt/metadata.ts', 'core/crdt/digest.ts sumFromText'],
  },
  {
    why: 'A row lost while the node runs, an unusual id or a malformed manifest entry: core/crdt/manifest.test.ts and core/gossip/lost-records.test.ts.',
    of: ['core/crdt/manifest.ts keyBefore entryFromText', 'core/runtime/jobs.ts reportLost'],
  },
  {
    why: 'More records, members or work than a limit or a page allows: such worlds take hours. Tests fill the limit, or lower it.',
    of: [
      'core/acme/account.ts listOrders pageLength',
      'core/acme/authorization.ts isReusable findCovers',
      'core/runtime/jobs.ts run forPage',
      'core/acme/external-account.ts publishKeys',
      'core/lease/leases.ts #watch #tick',
      'core/cluster/rotation.ts named',
      'core/gossip/merge.ts hasTooManyOrigins',
      'core/gossip/view.ts deletables',
      'core/gossip/incarnation.ts',
      'core/gossip/handshake.ts loadMembers',
      'core/gossip/membership.ts hasRoomFor isNewRefusal',
      'core/runtime/jobs.ts purgeTombstones',
      'core/lib/bloom-filter.ts',
      'core/issuance-log/composed.ts composed',
      'core/issuance-log/issuance-log.ts awaitOrder',
      'core/runtime/node.ts #sweep',
      'core/object/rates.ts waitMs #add',
      'core/object/reuse.ts',
      'core/crdt/merge.ts',
      'core/crdt/scrub.ts wholeDots',
      'core/crdt/overlay.ts',
      'core/crdt/receive.ts rangeOf',
      'core/crdt/recent.ts',
      'core/crdt/serve.ts list',
      'core/crdt/version-vector.ts differences',
    ],
  },
  {
    why: 'A node that worked alone, or for years, and joins a cluster with what it has: core/gossip/maintenance.test.ts, core/acme/external-account-cluster.test.ts and .ci/released.',
    of: [
      'core/lease/leases.ts #request isOwn',
      'core/crdt/digest-state.ts',
      'core/crdt/replica.ts purge',
      'core/acme/finalize.ts issueRequest',
      'core/acme/external-account.ts publish',
    ],
  },
  {
    why: 'One CA without name constraints, under one URL, is all that worlds have: the tests beside these files configure the others.',
    of: [
      'core/acme/ca-certificates.ts',
      'core/acme/caa.ts',
      'core/acme/certificate.ts download chainOf',
      'core/acme/challenge.ts askedCa validationRequest',
      'core/acme/authorization.ts readCertifiable refusalBy',
      'core/acme/auto-renewal.ts requirePossible',
      'core/acme/persistent-record.ts issuerNames',
      'core/acme/profile.ts offeredProfiles chosenProfile caOfChoice',
      'core/acme/star-certificate.ts issuerInPlaceOf',
      'core/contract/name-constraints.ts',
      'core/contract/policy.ts',
      'core/contract/role.ts isWithin',
    ],
  },
  {
    why: 'Mistakes of ours, which end the process: nothing may bring them about.',
    of: [
      'core/lib/assert.ts',

      'core/runtime/node.ts #park',
      'core/cluster/forwarding.ts outerOf',
      'core/operators/module.ts',
    ],
  },
  {
    why: 'What a caller may leave out, and the simulator gives, or the other way round: tests and servers do otherwise.',
    of: [
      'core/node.ts Node',
      'core/runtime/state.ts commit #follow',
      'core/runtime/node.ts #turnsAway',
      'core/gossip/gossip.ts #committed',

      'core/gossip/gossip.ts Gossip',
      'core/cluster/forwarding.ts send',
      'core/crdt/orphans.ts',
      'core/crdt/columns.ts',
      'core/runtime/cache.ts Cache',
      'core/acme/account.ts accountBody',
      'core/acme/authorization.ts challengeBody',
      'core/gossip/session.ts answerRequest',
      'core/gossip/handshake.ts receiveHandshake',
    ],
    text: /^(\?\?|\|\||: |\? undefined)/,
  },
  {
    why: 'In worlds each client has an address: core/acme/rules.test.ts also has clients without one.',
    of: ['core/acme/rules.ts requireRoom'],
    text: /^return;$/,
  },
  {
    why: 'Members that speak of more events or nodes than there can be, until a limit is reached: core/cluster/byzantine.test.ts.',
    of: ['core/gossip/merge.ts validated received'],
    text: /too many origins|never made|^return \{ followUp: 'refuse' \};$/,
  },
  {
    why: 'Own events that were never made, and more of them than can be skipped: core/cluster/byzantine.test.ts.',
    of: ['core/crdt/receive.ts skipOwn'],
  },
  {
    why: 'A CA that is closed while its orders renew themselves: core/acme/star.test.ts.',
    of: ['core/acme/star-certificate.ts renew'],
    text: /is not loaded/,
  },
  {
    why: 'A revocation list that takes longer to sign than anybody waits: core/acme/crl.test.ts.',
    of: ['core/acme/crl.ts revocationList'],
    text: /not ready yet/,
  },
  {
    why: 'A peer that wants everything said in full, always: core/gossip/vector-codec.test.ts.',
    of: ['core/gossip/session.ts receiveResponse'],
    text: /unexpected sync message/,
  },
  {
    why: 'A nonce that is brought to another node than its own: core/cluster/forwarding.test.ts.',
    of: ['core/cluster/forwarding.ts begin'],
    text: /^; }$/,
  },
  {
    why: 'Key identifiers that are too long for a record: core/acme/external-account-cluster.test.ts.',
    of: ['core/object/records.ts externalKeyId'],
  },
  {
    why: 'Problems that only a newer version knows: core/contract/issuance.test.ts.',
    of: ['core/contract/issuance.ts'],
  },
  {
    why: 'A file beside the key of the log that cannot be written: core/issuance-log/issuance-log.test.ts.',
    of: ['core/issuance-log/work.ts begin'],
    text: /^save/,
  },
  {
    why: 'Orders that older nodes let outlive their authorizations: core/acme/order.test.ts.',
    of: ['core/object/records.ts proofsOf'],
  },
  {
    why: 'Keys that an older version has not written down as compromised: core/acme/compromise.test.ts.',
    of: ['core/acme/compromise.ts noteCompromises'],
  },
  {
    why: 'A node that works alone with a log that another one has founded: core/issuance-log/issuance-log.test.ts and status.test.ts.',
    of: ['core/issuance-log/work.ts begin', 'core/issuance-log/status.ts voterOf'],
    text: /standStill|^reason = LOST/,
  },
  {
    why: 'A proof that is wrong, and numbers that only long logs need: core/issuance-log/proof.test.ts, entry.test.ts and tiles.test.ts.',
    of: ['core/issuance-log/proof.ts', 'core/issuance-log/entry.ts', 'core/issuance-log/tiles.ts'],
  },
  {
    why: 'A peer that is left alone because it has wanted everything in full 33 times in a row: core/gossip/vector-codec.test.ts.',
    of: ['core/gossip/gossip.ts followUp'],
    text: /^this\.failed\(name, monoMs\);$/,
  },
  {
    why: 'Work without a lease, which a node began before it had a cluster; in worlds it has one always or never: core/cluster/ownership.test.ts.',
    of: ['core/runtime/jobs.ts takeOverWork'],
    text: /^\?\? null,$/,
  },
  {
    why: 'A message of a node that never was a member, which every host refuses before the core sees it: core/gossip/maintenance.test.ts.',
    of: ['core/gossip/peers.ts synced'],
    text: /^return;$/,
  },
  {
    why: 'A row that is lost under a running process; in worlds disks lose rows between two processes: core/gossip/lost-records.test.ts.',
    of: ['core/gossip/session.ts nodeRecordDelta', 'core/shutdown.ts releaseAll'],
    text: /^return (null|false);$/,
  },
  {
    why: 'A lease to give back that the node does not have; callers ask for those that it holds, and no world has both liars and orders of the log: core/lease/leases.test.ts.',
    of: ['core/lease/leases.ts #request'],
    text: /^: undefined;$/,
  },
  {
    why: 'One more ask of a member that was removed while its answer was taken in: core/gossip/rounds.test.ts.',
    of: ['core/gossip/rounds.ts ask'],
    text: /^return false;$/,
  },
  {
    why: 'A floor with an origin that the vector of the same page lacks, which no honest node has: core/crdt/version-vector.test.ts.',
    of: ['core/crdt/version-vector.ts meetVectors'],
    text: /^\?\? 0/,
  },
];

/** Why no world takes a branch. Undefined when nobody has said. */
export function reasonFor(branch) {
  return NONE.find((reason) => isMeant(reason, branch))?.why;
}

function isMeant({ of, text }, branch) {
  const isPlace = of.some((named) => {
    const [place, ...functions] = named.split(' ');
    const isThere = branch.file === place || branch.file.startsWith(`${place}/`);
    return isThere && (functions.length === 0 || functions.includes(branch.within));
  });
  return isPlace && (text?.test(branch.text) ?? true);
}
