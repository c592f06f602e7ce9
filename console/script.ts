/**
 * The console's only script; the console also works without it. It polls the page and replaces the `data-live` parts
 * that have changed. Buttons in a new part are disabled for a second, so that a click meant for the old part does not
 * make a decision. It also starts a check of each cluster marked `data-stale`, at most twice a minute. Replacing
 * the history entry keeps a reload from sending a refused form again.
 */
export const script = `
history.replaceState(null, '', location.href)
const parts = (page) => new Map([...page.querySelectorAll('[data-live]')].map((part) => [part.dataset.live, part]))
const contentOf = (part) => part.dataset.version ?? part.innerHTML.replace(/(<time[^>]*>)[^<]*/g, '$1')
const known = new Map([...parts(document)].map(([name, part]) => [name, contentOf(part)]))
const notice = document.querySelector('main').insertBefore(document.createElement('p'), document.querySelector('.title').nextSibling)
notice.className = 'bad state'
notice.setAttribute('role', 'alert')
async function update() {
  const beganMs = Date.now()
  const answer = await fetch(location.href, { headers: { 'x-live': '1' }, signal: AbortSignal.timeout(30000) }).catch(() => undefined)
  const page = new DOMParser().parseFromString((await answer?.text().catch(() => '')) ?? '', 'text/html')
  const why = answer?.ok || answer?.status === 409 ? '' : 'This page is out of date. ' + (page.querySelector('h1')?.textContent ?? 'The console is not responding') + '.'
  if (notice.textContent !== why) notice.textContent = why
  document.body.classList.toggle('stale', why !== '')
  const fresh = parts(page)
  if (!why && [...fresh.keys()].join() !== [...known.keys()].join()) return location.reload()
  for (const [name, part] of why ? [] : parts(document)) {
    const content = contentOf(fresh.get(name))
    if (content === known.get(name)) {
      const ages = fresh.get(name).querySelectorAll('time')
      part.querySelectorAll('time').forEach((age, at) => (age.textContent = ages[at].textContent))
      continue
    }
    known.set(name, content)
    const focused = part.contains(document.activeElement) && document.activeElement.id
    const open = [...part.querySelectorAll('details[open]')].map(({ id }) => id)
    part.replaceChildren(...fresh.get(name).childNodes)
    for (const id of open) document.getElementById(id)?.setAttribute('open', '')
    if (focused) document.getElementById(focused)?.focus()
    for (const button of part.querySelectorAll('button[name=decision]')) {
      button.disabled = true
      setTimeout(() => (button.disabled = false), 1000)
    }
  }
  checkClusters()
  setTimeout(poll, Math.min(10000, 1500 + 3 * (Date.now() - beganMs)))
}
const poll = () => (document.hidden ? document.addEventListener('visibilitychange', poll, { once: true }) : update())
if (document.querySelector('main [data-live]')) setTimeout(poll, 1000)
const checkedMs = new Map()
function checkClusters() {
  for (const { dataset: { stale } } of document.querySelectorAll('[data-stale]')) {
    if (Date.now() - checkedMs.get(stale) < 30000) continue
    checkedMs.set(stale, Date.now())
    fetch(stale, { method: 'POST', redirect: 'manual' }).catch(() => undefined)
  }
}
checkClusters()
`
