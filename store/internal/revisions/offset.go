package revisions

// HasOffset reports whether s has read the record, which [Own] needs.
func HasOffset(s *Store) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known.at != 0
}
