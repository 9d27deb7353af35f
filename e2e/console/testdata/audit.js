// Functions that the tests call in the page.
window.audit = {
  scope: () => document.querySelector('dialog[open]') ?? document.body,
  controls: () => [...audit.scope().querySelectorAll('a, button, input, select, [tabindex="0"]')]
    .filter(element => element.checkVisibility()),
  nameOf: element => element.ariaLabel ?? (element.labels?.[0] ?? element).textContent,
  control: name => audit.controls().find(element => audit.nameOf(element) === name && !element.ariaDisabled),
  textOf: selector => [...document.querySelectorAll(selector)].map(element => element.textContent).join('\n'),
  reached: new WeakSet(),
  unreached: () => audit.controls().filter(element => !audit.reached.has(element)).map(audit.nameOf),

  // Puts the focus before the first control, and one more control after the last one, which shows that Tab gets out.
  beginWalk() {
    const start = Object.assign(document.createElement('span'), {tabIndex: -1});
    const end = Object.assign(document.createElement('span'), {tabIndex: 0, ariaLabel: 'the end of the page'});
    audit.scope().prepend(start);
    audit.scope().append(end);
    start.focus();
    Object.assign(audit, {start, end, reached: new WeakSet()});
  },
  walksOn: keys => document.activeElement !== audit.end && keys <= audit.controls().length,
  endWalk() {
    const names = audit.unreached();
    audit.start.remove();
    audit.end.remove();
    return names;
  },

  // Returns the texts whose contrast is below 4.5:1, by the formulas of WCAG 2.2 for success criterion 1.4.3.
  faint() {
    const canvas = new OffscreenCanvas(1, 1).getContext('2d', {willReadFrequently: true});
    const luminance = layers => {
      for (canvas.fillStyle of layers) canvas.fillRect(0, 0, 1, 1);
      const [r, g, b] = [...canvas.getImageData(0, 0, 1, 1).data]
        .map(c => c / 255).map(c => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4);
      return 0.2126 * r + 0.7152 * g + 0.0722 * b;
    };
    const behind = e => e ? [...behind(e.parentElement), getComputedStyle(e).backgroundColor] : ['white'];
    const hasText = e => e.matches('select, [placeholder]') || [...e.childNodes].some(node => node.data?.trim());
    return [...audit.scope().querySelectorAll('*')].filter(e => hasText(e) && e.checkVisibility()).flatMap(e => {
      const style = getComputedStyle(e, e.placeholder ? '::placeholder' : null);
      const box = e.closest('.picture-box')?.querySelector('rect');
      const layers = behind(e).concat(box ? getComputedStyle(box).fill : []);
      const a = luminance(layers) + 0.05, b = luminance([...layers, box ? style.fill : style.color]) + 0.05;
      const ratio = Math.max(a / b, b / a);
      return ratio < 4.5 ? `${e.textContent}: ${ratio.toFixed(2)}` : [];
    });
  },

  // Resolves with the time at which a frame was drawn for which a condition holds.
  painted: holds => new Promise(resolve => {
    const look = () => requestAnimationFrame(() => setTimeout(() => holds() ? resolve(Date.now()) : look()));
    look();
  }),
};
addEventListener('focusin', ({target}) => audit.reached.add(target));
