declare module 'rate-limiter-flexible/lib/RateLimiterStoreAbstract.js' {
  /** Its types have it in the package itself, where it is not. */
  export { RateLimiterStoreAbstract as default } from 'rate-limiter-flexible'
}
