// The definition of a console page. Its data comes from admin routes, called with the viewer's role.
// Invariant: a page shows nothing that its viewer could not get from the API.

import type { Result } from '../../core/runtime/result.ts';
import type { Api, LocalApi } from '../api/route.ts';
import type { Config } from '../config/config.ts';
import type { Viewer } from './frame.ts';
import type { Html } from './html.ts';

/** The sections of the navigation. `Home` has no heading. */
export const SECTIONS = ['Home', 'Issuance', 'Infrastructure', 'Security'] as const;

export interface ConsolePage {
  /** `*` stands for an ID. */
  readonly path: string;
  readonly title: string;
  /** Where the navigation links to it, for viewers who may call its first route. */
  readonly section?: (typeof SECTIONS)[number] | undefined;
  /** Whether its feature is on. By default it is. */
  readonly isEnabled?: (config: Config) => boolean;
  /** The GET routes that it reads, with the ID in place of `{…}`. The first gets the page's query. */
  readonly routes: readonly [string, ...string[]];
  /** Makes its own requests, in place of the one to the first route. */
  readonly load?: (api: LocalApi, query: URLSearchParams) => Promise<Result>;
  /** Changes the query on its way to the first route. */
  readonly query?: (query: URLSearchParams) => URLSearchParams;
  /** It has a `filterForm`, so after an invalid query it is shown with the data for an empty one. */
  readonly hasFilters?: true;
  /** The route whose `not_enabled` response is no error, and reaches `render` as null. */
  readonly allowsDisabled?: string;
  /** Makes this page the target of the search box. `query` turns the text into the page's query. */
  readonly search?: {
    readonly label: string;
    readonly placeholder: string;
    readonly query: (text: string) => Readonly<Record<string, string>>;
  };
  /** Gets the JSON of the first response, and then of the others: undefined for one that failed. */
  readonly render: (response: unknown, viewer: Viewer, ...others: unknown[]) => Html;
}

/** The response of each GET route, by its path. */
type Responses = {
  [Name in keyof Api as Name extends `GET ${infer Path}` ? Path : never]: Api[Name]['response'];
};
type GetPath = keyof Responses;
type ResponseOf<Path extends GetPath, Disabled> =
  Responses[Path] | (Path extends Disabled ? null : never);

/** Defines a page, type-checking `render` against the responses of its routes. */
export function consolePage<
  First extends GetPath,
  const Others extends readonly GetPath[],
  Disabled extends GetPath = never,
>(
  page: Omit<ConsolePage, 'routes' | 'allowsDisabled' | 'render'> & {
    readonly routes: readonly [First, ...Others];
    readonly allowsDisabled?: Disabled;
    readonly render: NoInfer<
      (
        response: ResponseOf<First, Disabled>,
        viewer: Viewer,
        ...others: { [Index in keyof Others]: ResponseOf<Others[Index], Disabled> | undefined }
      ) => Html
    >;
  },
): ConsolePage {
  return page as unknown as ConsolePage;
}

/** Takes features that are off out of the navigation. Their pages still say how to turn them on. */
export function unlinkDisabled(
  pages: readonly ConsolePage[],
  config: Config,
): readonly ConsolePage[] {
  return pages.map((page) =>
    page.isEnabled?.(config) === false ? { ...page, section: undefined } : page,
  );
}

/** The page for a path, and the id in that path, still encoded. */
export function pageAt(pages: readonly ConsolePage[], path: string) {
  for (const each of pages) {
    if (each.path === path) return { page: each, id: '' };
    const id = each.path.endsWith('*') ? path.slice(each.path.length - 1) : '';
    if (id !== '' && !id.includes('/') && path === each.path.replace('*', () => id)) {
      return { page: each, id };
    }
  }
  return undefined;
}
