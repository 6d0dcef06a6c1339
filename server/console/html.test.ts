import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { html } from './html.ts';

const CHARACTERS: { readonly [entity: string]: string } = {
  '&amp;': '&',
  '&lt;': '<',
  '&gt;': '>',
  '&quot;': '"',
  '&#39;': "'",
};

test('interpolated text is escaped, both between tags and in attributes', async () => {
  const text = fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom('</p>', '"><b a="', '&lt;'));
  await fc.assert(
    fc.property(text, (before) => {
      const { markup } = html`<p title="${before}">${before}</p>`;
      const [, title, content] = /^<p title="([^"<>']*)">([^"<>']*)<\/p>$/.exec(markup)!;
      for (const written of [title, content]) {
        assert.is(
          written!.replace(/&[a-z0-9#]+;/g, (entity) => CHARACTERS[entity]!),
          before,
        );
      }
    }),
  );
});

test('HTML fragments are inserted as is, lists are concatenated, and undefined is omitted', () => {
  const items = ['a', '<b>'].map((text) => html`<li>${text}</li>`);
  const { markup } = html`<ul>${items}${undefined}</ul>${1}`;
  assert.is(markup, '<ul><li>a</li><li>&lt;b&gt;</li></ul>1');
});

test.run();
