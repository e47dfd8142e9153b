// The server renders the page. This script inserts the updates that the server
// sends, and draws the history charts.
'use strict'
{
  const main = document.getElementById('content')
  const seen = document.getElementById('seen')
  const connection = document.getElementById('connection')
  const icon = document.getElementById('icon')
  const charts = () => document.getElementById('charts')
  const typing = () => document.activeElement?.name === 'q'
  // Browsers reject a fetch of a relative URL if the page's URL contains a password.
  const here = path => new URL(path, location.origin + location.pathname + location.search)
  let stream, silence
  let wantedPlan // the ID of the element that will show the plan that was just requested

  // The charts are drawn again as soon as this changes, so that they agree with the table of members.
  const chartedState = () => [charts()?.dataset.source, ...Array.from(main.querySelectorAll('[data-down]'), row => row.id)].join()

  // Updates must not replace the charts, or text that the user is typing.
  const keep = (before, after) => {
    if (before.id === 'charts') return before.dataset.source !== after.dataset?.source
    // The form asks for consent to an outage only while the cluster has fewer than three voters.
    if (before.id === 'operation') return !before.elements.outage !== !after.elements?.outage
    return before.id !== 'benchmark' && !(before.name === 'q' && typing())
  }

  function say(text, lost) {
    connection.textContent = text
    connection.parentElement.classList.toggle('lost', lost)
  }

  const isLost = () => connection.parentElement.classList.contains('lost')

  // This icon is needed when the server is gone, so it must be in the cache by then.
  new Image().src = icon.dataset.unknown

  // Turns the verdict into the last known one, to which the details below it still belong. A new stream begins
  // with the whole content, which restores it.
  function outdate() {
    const verdict = main.querySelector('.verdict:not(.gone)')
    if (!verdict || main.classList.contains('outdated')) return
    main.classList.add('outdated')

    const summary = verdict.querySelector('.summary')
    const lastKnown = document.createElement('p')
    lastKnown.className = 'detail'
    lastKnown.textContent = `Last known, at ${seen.textContent} UTC: ${summary.textContent.trim()}`
    summary.after(lastKnown)
    summary.replaceChildren(document.getElementById('outdated').content.cloneNode(true))

    // A tab has no room to say when all was well, so its title keeps only a fault.
    const subject = verdict.dataset.title?.split(': ')[0] ?? 'all clusters'
    document.title = verdict.dataset.state === 'healthy' ? 'No updates: ' + subject : 'No updates. Last known: ' + document.title
    icon.setAttribute('href', icon.dataset.unknown)
  }

  // A hung server, a buffering proxy and a dropped connection cause no error, so ten seconds without an update
  // count as a failure. That includes a hidden tab, whose title and icon are still in view.
  function expectUpdate() {
    clearTimeout(silence)
    silence = setTimeout(() => {
      if (!isLost()) say('No updates since', true)
      outdate()
      reopen()
    }, 10000)
  }

  function open() {
    expectUpdate()
    stream = new EventSource(main.dataset.stream)
    stream.onerror = () => {
      if (isLost()) outdate() // One error is normal, because streams end when clusters change or a proxy's time is up.
      say('Not connected to etcd-monitor. Last update:', true)
      // A browser stops reconnecting if a proxy responds with an error, or if the
      // session has expired.
      if (stream.readyState === EventSource.CLOSED) refused()
    }
    stream.addEventListener('seen', e => { seen.textContent = e.data; say('live,', false); expectUpdate() })
    stream.addEventListener('part', e => {
      const before = chartedState()
      Idiomorph.morph(main, e.data, { morphStyle: 'innerHTML', callbacks: { beforeNodeMorphed: keep } })
      if (chartedState() !== before || main.classList.contains('outdated')) chart()
      main.classList.remove('outdated')
      revealPlan()
      const verdict = main.querySelector('[data-state]')
      document.title = verdict.dataset.title ?? verdict.textContent.trim()
      const href = icon.getAttribute('href').replace(/\w+\.svg.*/, verdict.dataset.state + '.svg')
      if (icon.getAttribute('href').split('?')[0] !== href) icon.setAttribute('href', href)
    })
  }

  // A redirect of the page itself leads to the login page, so reload to follow it.
  async function refused() {
    try {
      const page = await fetch(here(''), { method: 'HEAD', redirect: 'manual', headers: { Accept: 'text/html' } })
      if (page.type === 'opaqueredirect') return location.reload()
      if (page.status === 404) say('No longer monitored. Last update:', true)
    } catch { /* the server is unreachable, and the page already says so */ }
  }

  function reopen() { stream.close(); if (!document.hidden) open() }

  open()
  // A browser opens at most six connections per server, so hidden tabs close their streams.
  document.addEventListener('visibilitychange', reopen)
  window.addEventListener('pagehide', () => stream.close())
  window.addEventListener('pageshow', e => { if (e.persisted) reopen() })

  // The server filters updates by the search query, which is also stored in the URL.
  let pause
  main.addEventListener('input', e => {
    if (e.target.name !== 'q') return
    clearTimeout(pause)
    pause = setTimeout(() => {
      const query = '?' + new URLSearchParams({ q: e.target.value })
      history.replaceState(null, '', e.target.value ? query : './')
      main.dataset.stream = main.dataset.stream.split('?')[0] + query
      reopen()
    }, 150)
  })
  document.addEventListener('keydown', e => {
    const search = document.querySelector('input[name=q]')
    if (e.key === '/' && search && !typing()) { e.preventDefault(); search.focus() }
  })

  // Benchmarks and operations are started and cancelled through the API.
  async function call(id, path, request) {
    const form = document.getElementById(id)
    const say = form.querySelector('output')
    say.textContent = 'Please wait.' // the request takes seconds if a member hangs
    try {
      const answer = await fetch(here(form.dataset.api + path), request)
      say.textContent = answer.ok ? '' : (await answer.json()).error
      return answer.headers.get('Location')?.split('/').at(-1) // the ID of what was created
    } catch { say.textContent = 'etcd-monitor does not respond.' }
  }
  function revealPlan() {
    const plan = wantedPlan && document.getElementById(wantedPlan)
    if (!plan) return
    plan.scrollIntoView({ block: 'nearest' })
    wantedPlan = undefined
  }
  main.addEventListener('submit', e => {
    const sent = { method: 'POST', headers: { 'Content-Type': 'application/json' } }
    if (e.target.id === 'operation') {
      e.preventDefault()
      const { operation, outage } = e.target.elements
      call('operation', '', {
        ...sent,
        body: JSON.stringify({ cluster: decodeURIComponent(e.target.dataset.cluster), operation: operation.value, allow_outage: !!outage?.checked }),
      }).then(id => { wantedPlan = id && 'o-' + id; revealPlan() })
    }
    if (e.target.id !== 'benchmark') return
    e.preventDefault()
    const { type, operations } = e.target.elements
    call('benchmark', '', {
      ...sent,
      body: JSON.stringify({ cluster: decodeURIComponent(e.target.dataset.cluster), type: type.value, operations: +operations.value }),
    })
  })
  main.addEventListener('click', e => {
    // The second click of a double click would repeat the request, which the server then refuses.
    if (e.detail > 1 && e.target.closest('button')) return e.preventDefault()

    const id = e.target.dataset?.cancel
    if (id) call('benchmark', '/' + id, { method: 'DELETE' })
    const { start, stop, approve } = e.target.dataset ?? {}
    if (approve) call('operation', '/../remedies/' + approve, { method: 'POST' })
    if (start) call('operation', '/' + start + '/start', { method: 'POST' })
    if (stop) call('operation', '/' + stop, { method: 'DELETE' })
  })

  // Colours come from the style sheet, so that they follow the colour scheme.
  function colour(name) {
    const probe = document.createElement('i')
    probe.className = name
    main.append(probe)
    const value = getComputedStyle(probe).color
    probe.remove()
    return value
  }

  const bytes = v => v == null ? '–' : v >= 2 ** 30 ? (v / 2 ** 30).toFixed(1) + ' GiB'
    : v >= 2 ** 20 ? (v / 2 ** 20).toFixed(1) + ' MiB' : Math.round(v / 2 ** 10) + ' KiB'
  const millis = v => v == null ? '–' : v >= 1000 ? (v / 1000).toFixed(1) + ' s' : v.toFixed(v < 10 ? 1 : 0) + ' ms'
  const entries = v => v == null ? '–' : v.toLocaleString('en')
  const utc = t => uPlot.tzDate(new Date(t * 1000), 'Etc/UTC')

  let drawn = []

  function draw(h) {
    const box = charts()
    const ink = colour('mark unknown'), line = colour('rule'), bad = colour('mark unhealthy'), warn = colour('mark degraded')
    const member = h.members.map((name, i) => ({ label: name, stroke: colour('s' + i % 6), width: 1.5, points: { size: 4 } }))
    drawn.forEach(c => c.destroy())
    box.replaceChildren()
    if (h.partial) {
      const note = document.createElement('p')
      note.textContent = 'Some history is missing here, because the storage did not respond completely.'
      box.append(note)
    }
    const event = document.createElement('output')

    // Draws outages and events behind the lines.
    const background = u => {
      const { left, top, width, height } = u.bbox
      const x = t => Math.min(Math.max(u.valToPos(t, 'x', true), left), left + width)
      u.ctx.save()
      u.ctx.fillStyle = bad
      u.ctx.globalAlpha = .14
      for (const [from, to] of h.outages) u.ctx.fillRect(x(from), top, Math.max(x(to) - x(from), 2), height)
      for (const e of h.events) {
        u.ctx.globalAlpha = e.severity === 'info' ? .35 : .8
        u.ctx.fillStyle = e.severity === 'critical' ? bad : e.severity === 'warning' ? warn : ink
        u.ctx.fillRect(x(e.time), top, devicePixelRatio, height)
      }
      u.ctx.restore()
    }
    const pointed = u => {
      const at = u.cursor.left
      const e = at < 0 ? undefined : h.events.filter(e => Math.abs(u.valToPos(e.time, 'x') - at) < 6).at(-1)
      event.textContent = e ? new Date(e.time * 1000).toISOString().slice(11, 19) + ' ' + e.text : ''
    }
    const zoom = u => {
      if (u.select.width < 5) return
      // Rounding outwards keeps a range of less than a second from becoming empty.
      const at = (px, round) => new Date(round(u.posToVal(px, 'x')) * 1000).toISOString().replace('.000', '')
      const range = { from: at(u.select.left, Math.floor), to: at(u.select.left + u.select.width, Math.ceil) }
      location.assign('?' + new URLSearchParams(range) + '#history')
    }

    const clock = (u, times, axis, space, step) => times.map(t => {
      const iso = new Date(t * 1000).toISOString()
      return step >= 86400 ? iso.slice(5, 10) : step < 60 ? iso.slice(11, 19) : iso.slice(11, 16)
    })

    const chart = (title, height, series, columns, value, more = {}) => {
      const figure = document.createElement('figure')
      const caption = document.createElement('figcaption')
      caption.textContent = title
      figure.append(caption)
      box.append(figure)
      const axis = { stroke: ink, grid: { stroke: line, width: 1 }, ticks: { show: false }, font: '12px Inter, system-ui, sans-serif' }
      drawn.push(new uPlot({
        width: box.clientWidth, height, tzDate: utc, padding: [8, 8, 0, 0],
        cursor: { sync: { key: 'history' }, y: false, drag: { x: true, y: false, setScale: false } },
        scales: { x: { min: h.from, max: h.to, auto: false, range: [h.from, h.to] }, y: { range: (u, min, max) => [0, Math.max(max * 1.1, more.least ?? 1)] } },
        axes: [
          { ...axis, ...(more.last ? { values: clock, size: 28, space: 80 } : { size: 6, values: (u, v) => v.map(() => '') }) },
          { ...axis, size: 70, space: 28, values: (u, v) => v.map(value), ...more.axis },
        ],
        series: [
          { label: 'Time', value: (u, t) => t == null ? 'latest' : new Date(t * 1000).toISOString().slice(11, 19) },
          // The legend shows the values under the pointer, otherwise the latest ones.
          ...series.map((s, i) => ({ ...s, value: (u, v, series, at) => value(at == null ? columns[i].at(-1) : v) })),
        ],
        hooks: { drawClear: [background], setCursor: [pointed], setSelect: [zoom] },
      }, [h.times, ...columns], figure))
    }

    drawn = []
    chart('Response time', 120, member, h.answer, millis, { least: 2 })
    if (h.fsync.some(c => c.some(v => v != null))) chart('WAL fsync, p99', 90, member, h.fsync, millis, { least: 2 })
    const size = { label: 'size', stroke: colour('s0'), width: 1.5 }, used = { label: 'in use', stroke: ink, width: 1.5 }
    const quota = { label: 'quota', stroke: bad, width: 1.5, dash: [6, 4] }
    // A quota far above the size would flatten the other lines.
    const near = h.quota && h.size.some(s => s > h.quota / 3)
    chart('Largest database', 90, near ? [size, used, quota] : [size, used],
      near ? [h.size, h.inUse, h.times.map(() => h.quota)] : [h.size, h.inUse], bytes,
      { least: 2 ** 20, axis: { incrs: Array.from({ length: 24 }, (_, i) => 2 ** (19 + i)) } })
    chart('Raft lag in entries', 90, member, h.lag, entries, { least: 10, last: true })
    box.append(event)
  }

  let loading
  async function chart() {
    const box = charts()
    if (!box) return
    if (!document.hidden) {
      try {
        const answer = await fetch(here(box.dataset.source))
        const data = answer.ok && await answer.json()
        if (data && !box.matches(':active')) draw(data) // New charts would end a drag.
      } catch { /* the server is unreachable, and the page already says so */ }
    }
    clearTimeout(loading)
    if (!('fixed' in box.dataset)) loading = setTimeout(chart, 10000)
  }
  chart()
  document.addEventListener('visibilitychange', chart)
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', chart)
  new ResizeObserver(() => charts() && drawn.forEach(c => c.setSize({ width: charts().clientWidth, height: c.height }))).observe(main)
}
