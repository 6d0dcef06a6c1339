// A sample cluster status, for testing the commands and pages that show it.

import type { ClusterStatus, MemberStatus } from '../schemas.ts';

export const NODE_A: ClusterStatus = {
  node: 'A',
  url: 'http://a',
  names: { A: 'alpha', B: 'beta', C: 'gamma' },
  incarnation: '1',
  ready: true,
  reason: null,
  position: 0,
  vectorSize: 1,
  digest: { day: 0, sum: '' },
  members: [],
  strangers: [],
  removed: [],
  leases: 0,
  redemptions: 0,
};

export const PEER_B: MemberStatus = {
  node: 'B',
  url: 'http://b',
  status: 'member',
  reachable: true,
  lastExchangeMs: 1,
  lagEvents: null,
  digest: 'unknown',
  incarnation: null,
  clockSkewSecs: 0,
};
