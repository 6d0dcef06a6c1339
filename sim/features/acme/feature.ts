// The ACME server in the simulator.

import type { Feature } from '../feature.ts';
import { ACME_EDGE_CASES } from './edge-cases.ts';
import { absence } from './invariant/absence.ts';
import { answers } from './invariant/answers.ts';
import { assists } from './invariant/assists.ts';
import { availability } from './invariant/availability.ts';
import { configuredKeys } from './invariant/configured-keys.ts';
import { control } from './invariant/control.ts';
import { cutOff } from './invariant/cut-off.ts';
import { durableBeforeVisible } from './invariant/durable-before-visible.ts';
import { fairQueue } from './invariant/fair-queue.ts';
import { grants } from './invariant/grants.ts';
import { history } from './invariant/history.ts';
import { jobsLease, leases } from './invariant/leases.ts';
import { liveness } from './invariant/liveness.ts';
import { loneIssuance } from './invariant/lone-issuance.ts';
import { manualIssuance } from './invariant/manual-issuance.ts';
import { nonceSingleUse } from './invariant/nonce-single-use.ts';
import { oneCertificate } from './invariant/one-certificate.ts';
import { pollLimit } from './invariant/poll-limit.ts';
import { polls } from './invariant/polls.ts';
import { reasonsFor503 } from './invariant/reasons-for-503.ts';
import { reportedKeys } from './invariant/reported-keys.ts';
import { rules } from './invariant/rules.ts';
import { searchIndex } from './invariant/search-index.ts';
import { signerOutages } from './invariant/signer-outages.ts';
import { takeovers } from './invariant/takeovers.ts';
import { transactions } from './invariant/transactions.ts';
import { ACME_MODELS } from './model/results.ts';
import { AVAILABILITY } from './mutants/availability.ts';
import { FAILOVER } from './mutants/failover.ts';
import { PROTOCOL } from './mutants/protocol.ts';
import { ACME_OPERATIONS } from './operations.ts';
import { situations } from './situations.ts';
import { TRACER } from './tracer.ts';

export const ACME: Feature = {
  name: 'acme',
  checkers: [
    durableBeforeVisible,
    leases,
    situations,
    oneCertificate,
    nonceSingleUse,
    liveness,
    answers,
    control,
    history,
    absence,
    rules,
    fairQueue,
    reportedKeys,
    signerOutages,
    jobsLease,
    takeovers,
    assists,
    polls,
    pollLimit,
    cutOff,
    grants,
    configuredKeys,
    manualIssuance,
    loneIssuance,
    availability,
    reasonsFor503,
    transactions,
    searchIndex,
  ],
  mutants: [...PROTOCOL, ...AVAILABILITY, ...FAILOVER],
  operations: ACME_OPERATIONS,
  tracer: TRACER,
  models: ACME_MODELS,
  edgeCases: ACME_EDGE_CASES,
};
