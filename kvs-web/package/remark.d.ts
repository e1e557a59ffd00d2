export interface Options {
  /**
   * The folder whose files the site serves as they are. The element is copied into its folder `kvs`. The default is
   * `public` in Next.js and Astro, and `static` elsewhere.
   */
  staticFolder?: string;
  /** Whether the suggestions of a hole are left untested. They take some seconds each. */
  quick?: boolean;
  /** The address from which a script tag loads the element, for MDX without webpack, or a site in a subfolder. */
  script?: string;
}

/** Copies the element into the site, and returns the remark plugin: `remarkPlugins: [kvsZoo()]`. */
export default function kvsZoo(options?: Options): () => (tree: any, file: any) => Promise<void>;
