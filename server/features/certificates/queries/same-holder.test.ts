import * as assert from 'uvu/assert';
import { CAROL, WEB } from '../../../../core/testing/holder-spec.ts';
import { findSameHolder } from './same-holder.ts';
import { issuedTo, NOW, onEachDatabase } from './testing/databases.ts';

onEachDatabase("a holder's other certificates", {
  'they are the valid ones with the same holder or a recorded renewal': async ({
    reader,
    write,
  }) => {
    const records = [
      issuedTo(0, 'imported', CAROL),
      issuedTo(1, 'manual', { ...CAROL, ca: 'lab' }),
      issuedTo(2, 'manual', { cn: 'C D', renews: ['000000'], isRevoked: true }),
      issuedTo(3, 'manual', { cn: 'C D', renews: ['000000', '000002'] }),
      issuedTo(4, 'imported', { ...CAROL, to: -1 }),
      issuedTo(5, 'manual', { ...CAROL, cn: 'dave', isLegacy: true }),
      issuedTo(6, 'imported', { cn: 'web.test' }),
      ...['ann', 'ann', 'bob', 'server', 'server'].map((account, at) =>
        issuedTo(7 + at, account, WEB),
      ),
    ];
    await write(...records);
    const others = async (at: number, cas?: readonly string[]) => {
      const { items } = await findSameHolder(reader, records[at]!, NOW, cas);
      return items.map(({ serial }) => Number(serial));
    };
    assert.equal(await others(0), [1, 3]);
    assert.equal(await others(0, ['default']), [3]);
    assert.equal(await others(2), [0, 3]);
    assert.equal(await others(5), []);
    assert.equal(await others(7), [6, 8]);
    assert.equal(await others(10), []);
  },

  'an import that 0.6 renewed with another subject is mentioned only by name': async ({
    reader,
    write,
  }) => {
    const records = [
      issuedTo(0, 'imported', { cn: 'ann', unit: 'Sales', ca: 'lab' }),
      issuedTo(1, 'manual', { cn: 'ann', isLegacy: true }),
      issuedTo(2, 'manual', { cn: 'ann', renews: ['000001'] }),
      issuedTo(3, 'manual', { cn: 'joanna' }),
    ];
    await write(...records);
    const { items, sharedName } = await findSameHolder(reader, records[2]!, NOW);
    assert.equal([items.map(({ serial }) => serial), sharedName], [['000001'], 'ann']);
    assert.is((await findSameHolder(reader, records[2]!, NOW, ['default'])).sharedName, undefined);
  },

  'a long list is capped': async ({ reader, write }) => {
    const records = Array.from({ length: 52 }, (_, at) => issuedTo(at, 'ann', WEB));
    await write(...records);
    const { items, isCapped } = await findSameHolder(reader, records[0]!, NOW);
    assert.equal([items.length, isCapped], [50, true]);
  },
}).run();
