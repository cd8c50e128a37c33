// Package ownbackend launches roots that keep their state in a backend of their own.
package ownbackend
