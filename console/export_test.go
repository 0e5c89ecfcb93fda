package console

// RoutePaths returns the path pattern of every route.
func RoutePaths() (paths []string) {
	for _, r := range routes {
		paths = append(paths, r.path)
	}
	return paths
}
