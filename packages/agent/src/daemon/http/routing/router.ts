import { HttpProblem } from '../../../contract/problem.ts'
import { decodePart, type Route } from './route.ts'

/** All routes that share one path pattern, by method. */
class PathRoutes {
  /** Whether a route at this path needs no token. */
  open = false
  /** Whether a GET of this path changes data. */
  writes = false
  private readonly path: string
  /** The part of the path before its first parameter. */
  private readonly prefix: string
  /**
   * The name of the only parameter, if it matches the whole rest of the path. Matching then needs
   * no regular expression.
   */
  private readonly rest: string | undefined
  private readonly pattern: RegExp
  private readonly names: string[] = []
  private readonly routes = new Map<string, Route>()

  constructor(path: string) {
    this.path = path
    this.prefix = path.replace(/\{.*/, '')
    this.rest = /^[^{]*\{(\w+)\.{3}\}$/.exec(path)?.[1]
    const source = path.replace(/\{(\w+)(\.{3})?\}|\./g, (_, name?: string, rest?: string) => {
      if (name === undefined) return '\\.'
      this.names.push(name)
      return rest === undefined ? '([^/]+)' : '(.*)'
    })
    this.pattern = new RegExp(`^${source}$`, 's')
  }

  get isFixed(): boolean {
    return this.names.length === 0
  }

  match(path: string): Found | undefined {
    if (!path.startsWith(this.prefix)) return undefined
    const parameters: Record<string, string> = {}
    if (this.rest !== undefined) {
      parameters[this.rest] = decodePart(path.slice(this.prefix.length))
      return { place: this, parameters }
    }
    const match = this.pattern.exec(path)
    if (match === null) return undefined
    for (const [index, name] of this.names.entries()) {
      parameters[name] = decodePart(match[index + 1] ?? '')
    }
    return { place: this, parameters }
  }

  add(route: Route): void {
    this.routes.set(route.method, route)
    this.open ||= route.access === 'open'
    this.writes ||= route.writes
  }

  /** Returns the route for a method. HEAD uses the GET route, unless that writes. */
  route(method: string): Route | undefined {
    const route = this.routes.get(method === 'HEAD' ? 'GET' : method)
    return method === 'HEAD' && route?.writes === true ? undefined : route
  }

  wrongMethod(method: string): HttpProblem {
    const allowed = [...this.routes.keys()].join(', ')
    const text = `${this.path} takes ${allowed}, not ${method}.`
    return new HttpProblem('ERR_METHOD', text, { headers: { allow: allowed } })
  }
}

export interface Found {
  readonly place: PathRoutes
  readonly parameters: Readonly<Record<string, string>>
}

/**
 * Finds routes by the raw path, without normalizing it, because a key may contain `..`, `//` or a
 * line feed. A path without parameters takes precedence over one with parameters.
 */
export class Router {
  private readonly fixed = new Map<string, Found>()
  private readonly withParameters: PathRoutes[] = []

  constructor(routes: readonly Route[]) {
    const places = new Map<string, PathRoutes>()
    for (const route of routes) {
      places.getOrInsertComputed(route.path, (path) => new PathRoutes(path)).add(route)
    }
    for (const [path, place] of places) {
      if (place.isFixed) this.fixed.set(path, { place, parameters: {} })
      else this.withParameters.push(place)
    }
  }

  find(path: string): Found | undefined {
    const fixed = this.fixed.get(path)
    if (fixed !== undefined) return fixed
    for (const place of this.withParameters) {
      const found = place.match(path)
      if (found !== undefined) return found
    }
    return undefined
  }
}
