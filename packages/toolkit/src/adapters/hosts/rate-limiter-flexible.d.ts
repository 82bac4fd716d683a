declare module 'rate-limiter-flexible/lib/RateLimiterStoreAbstract.js' {
  /**
   * The package's types declare this class in its main entry point, but at run time only this file
   * exports it.
   */
  export { RateLimiterStoreAbstract as default } from 'rate-limiter-flexible'
}
