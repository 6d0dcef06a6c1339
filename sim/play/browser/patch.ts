// Updates an element's content in place. Unlike setting `innerHTML`, this preserves the focus, a
// click in progress, scroll positions and which <details> are open.

const rendered = new WeakMap<Element, string>();

export function patch(target: Element, html: string): void {
  if (rendered.get(target) === html) return;
  rendered.set(target, html);
  const wanted = target.cloneNode(false) as Element;
  wanted.innerHTML = html;
  patchChildren(target, wanted);
}

function patchChildren(target: Node, wanted: Node): void {
  const children = [...wanted.childNodes];
  while (target.childNodes.length > children.length) target.lastChild!.remove();
  for (const [at, child] of children.entries()) {
    const old = target.childNodes[at];
    if (old === undefined) target.appendChild(child);
    else if (old.nodeName !== child.nodeName) old.replaceWith(child);
    else if (old instanceof Element) patchElement(old, child as Element);
    else if (old.nodeValue !== child.nodeValue) old.nodeValue = child.nodeValue;
  }
}

function patchElement(target: Element, wanted: Element): void {
  for (const name of new Set([...target.getAttributeNames(), ...wanted.getAttributeNames()])) {
    const value = wanted.getAttribute(name);
    if (name === 'open' || value === target.getAttribute(name)) continue;
    if (value === null) target.removeAttribute(name);
    else target.setAttribute(name, value);
  }
  patchChildren(target, wanted);
}
