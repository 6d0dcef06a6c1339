// Declares Akamu's types to the engine.

import type { Akamu, Command as AkamuCommand } from '../../core/modules.ts';
import type { SimCrypto } from '../features/acme/crypto.ts';

declare module '../world/types.ts' {
  interface Declared {
    readonly app: Akamu;
    readonly command: AkamuCommand;
    readonly crypto: SimCrypto;
  }
}
