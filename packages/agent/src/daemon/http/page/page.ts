import type { Route } from '../routing/route.ts'
import { Reply } from '../server/reply.ts'

/** The list of routes that `/` shows if the dashboard was not built. It needs no token. */
export function indexPage(name: string, routes: readonly Route[], hasToken: boolean): Reply {
  const rows = routes
    .map(({ call, method, path, summary }) => {
      const linked = method === 'GET' && !path.includes('{')
      const shown = linked ? `<a href="${escaped(path)}">${escaped(call)}</a>` : escaped(call)
      return `<tr><td><code>${shown}</code></td><td>${escaped(summary)}</td></tr>`
    })
    .join('\n')
  const html = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>hearsay: ${escaped(name)}</title>
<style>:root { color-scheme: light dark; font-family: system-ui }</style>
<h1>${escaped(name)}</h1>
<p>This is a hearsay agent. Its dashboard was not built: run <code>npm run build</code> where hearsay
is installed from its sources, and start the agent again. Until then, these are the routes of its HTTP API.
<a href="/v1/members">/v1/members</a> shows who is alive; <a href="/openapi.json">/openapi.json</a>
describes all of them.${hasToken ? ' Most require the bearer token that the agent was started with.' : ''}</p>
<table>
${rows}
</table>
</html>
`
  return new Reply(html, {
    'content-type': 'text/html; charset=utf-8',
    'content-security-policy':
      "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
  })
}

function escaped(text: string): string {
  const entities: Record<string, string> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }
  return text.replace(/[&<>"]/g, (character) => entities[character] ?? character)
}
